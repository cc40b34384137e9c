apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: janua
spec:
  serviceName: janua-nodes
  replicas: 3
  # No pod becomes ready without a quorum, so none may wait for another.
  podManagementPolicy: Parallel
  # The ingress must use a restarted pod before the next one stops.
  minReadySeconds: 5
  selector:
    matchLabels: { app: janua }
  template:
    metadata:
      labels: { app: janua }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: janua }
      # A volume stays in its first zone, so the spread is required. Each machine needs this label.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: { app: janua }
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: janua
          image: janua:0.1.0 # replace it by the name in your registry
          # The operator token is in the secret. Generated keys must not reach the pod's log.
          args: [serve, --secrets-file, /dev/null]
          ports:
            - { name: http, containerPort: 3000 }
            - { name: admin, containerPort: 3001 }
            - { name: cluster, containerPort: 7000 }
          env:
            - name: JANUA_NODE__NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # Kubernetes 1.35 and later copy this label from the machine to the pod.
            - name: JANUA_NODE__ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - { name: JANUA_HTTP__PUBLIC_URL, value: "https://id.example.com" }
            # The addresses of your ingress. Without them, all clients share its address and its rate limits.
            # - { name: JANUA_HTTP__TRUSTED_PROXIES, value: "10.0.8.0/24" }
            - { name: JANUA_HTTP__ADMIN_LISTEN, value: "0.0.0.0:3001" }
            - { name: JANUA_HTTP__ADMIN_URL, value: "http://localhost:3001" } # with kubectl port-forward
            - { name: JANUA_CLUSTER__LISTEN, value: "0.0.0.0:7000" }
            - { name: JANUA_CLUSTER__ADVERTISE, value: "$(JANUA_NODE__NAME).janua-nodes:7000" }
            - { name: JANUA_CLUSTER__JOIN, value: "janua-nodes:7000" }
            - name: JANUA_CLUSTER__SECRET
              valueFrom: { secretKeyRef: { name: janua, key: cluster-secret } }
            - name: JANUA_STORAGE__KEY_SECRET
              valueFrom: { secretKeyRef: { name: janua, key: key-secret } }
            - name: JANUA_BOOTSTRAP__OPERATOR_TOKEN
              valueFrom: { secretKeyRef: { name: janua, key: operator-token } }
            # For commands in `kubectl exec`.
            - { name: JANUA_OPERATOR_TOKEN, value: "$(JANUA_BOOTSTRAP__OPERATOR_TOKEN)" }
            - { name: JANUA_URL, value: "http://127.0.0.1:3001" }
          # The cache takes up to a quarter of the memory limit. A CPU limit would delay heartbeats.
          resources:
            requests: { cpu: "1", memory: 2Gi }
            limits: { memory: 2Gi }
          livenessProbe:
            httpGet: { path: /health/live, port: admin }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /health/ready, port: admin }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 1
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: tmp, emptyDir: {} }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
