{{- $secret := .Values.existingSecret | default .Release.Name | quote }}
{{- $backup := .Values.backup }}
{{- if and $backup.interval (eq (empty $backup.bucket) (empty $backup.existingClaim)) }}
  {{- fail "backup.interval needs either backup.bucket or backup.existingClaim" }}
{{- end }}
{{- if and .Values.acme.enabled (not (dig "http" "admin_url" "" .Values.nodeSettings | hasPrefix "http://")) }}
  {{- fail "acme.enabled needs an http:// URL in nodeSettings.http.admin_url, because the probes use no TLS" }}
{{- end }}
{{- if not (or .Values.acme.enabled (dig "http" "trusted_proxies" "" .Values.nodeSettings)) }}
  {{- fail "without acme.enabled, set nodeSettings.http.trusted_proxies to the IP ranges of your ingress: otherwise all clients share its IP address and its rate limits" }}
{{- end }}
{{- $files := .Values.filesFrom }}
{{- if .Values.configuration }}
  {{- $files = append $files (dict "secret" (dict "name" (print .Release.Name "-configuration"))) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
spec:
  serviceName: {{ .Release.Name }}-nodes
  replicas: {{ .Values.replicas }}
  # No pod becomes ready without a quorum, so none may wait for another.
  podManagementPolicy: Parallel
  # The ingress must use a restarted pod before the next one stops.
  minReadySeconds: 5
  selector:
    matchLabels: {{ include "janua.selector" . }}
  template:
    metadata:
      labels: {{ include "janua.selector" . }}
      annotations:
        # A changed document restarts the pods, which apply it.
        checksum/configuration: {{ toJson .Values.configuration | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- range $name, $value := pick .Values "imagePullSecrets" "nodeSelector" "serviceAccountName" "tolerations" }}
      {{- with $value }}
      {{ $name }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      {{- if .Values.zones.onePodPerMachine }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{ include "janua.selector" . }}
      {{- end }}
      {{- if .Values.zones.spread }}
      # A volume stays in its first zone, so the spread is required. Each machine needs this label.
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{ include "janua.selector" . }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: janua
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          # The operator token is in the secret. Generated keys must not reach the pod's log.
          # The recovery key of scheduled backups must outlast the pod until somebody has read it.
          args: [serve, --secrets-file, {{ if .Values.backup.interval }}/data/secrets.txt{{ else }}/dev/null{{ end }}]
          ports:
            - { name: http, containerPort: 3000 }
            - { name: admin, containerPort: 3001 }
            - { name: cluster, containerPort: 7000 }
            {{- if .Values.acme.enabled }}
            - { name: redirect, containerPort: 3080 }
            {{- end }}
          env:
            - name: JANUA_NODE__NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # Kubernetes 1.35 and later copy this label from the machine to the pod.
            - name: JANUA_NODE__ZONE
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            - { name: JANUA_HTTP__ADMIN_LISTEN, value: "0.0.0.0:3001" }
            - { name: JANUA_CLUSTER__LISTEN, value: "0.0.0.0:7000" }
            - { name: JANUA_CLUSTER__ADVERTISE, value: "$(JANUA_NODE__NAME).{{ .Release.Name }}-nodes:7000" }
            - { name: JANUA_CLUSTER__JOIN, value: "{{ .Release.Name }}-nodes:7000" }
            - name: JANUA_CLUSTER__SECRET
              valueFrom: { secretKeyRef: { name: {{ $secret }}, key: cluster-secret } }
            - name: JANUA_STORAGE__KEY_SECRET
              valueFrom: { secretKeyRef: { name: {{ $secret }}, key: key-secret } }
            - name: JANUA_BOOTSTRAP__OPERATOR_TOKEN
              valueFrom: { secretKeyRef: { name: {{ $secret }}, key: operator-token } }
            # For commands in `kubectl exec`.
            - { name: JANUA_OPERATOR_TOKEN, value: "$(JANUA_BOOTSTRAP__OPERATOR_TOKEN)" }
            - { name: JANUA_URL, value: "http://127.0.0.1:3001" }
            {{- if .Values.configuration }}
            - { name: JANUA_BOOTSTRAP__CONFIGURATION, value: /config/tenant.yaml }
            {{- end }}
            {{- if .Values.acme.enabled }}
            - { name: JANUA_HTTP__REDIRECT_LISTEN, value: "0.0.0.0:3080" }
            {{- include "janua.variables" (list "JANUA_ACME__" .Values.acme) | trim | nindent 12 }}
            {{- end }}
            {{- if $backup.existingClaim }}
            - { name: JANUA_BACKUP__DIRECTORY, value: /backups }
            {{- end }}
            {{- include "janua.variables" (list "JANUA_BACKUP__" (omit $backup "existingClaim")) | trim | nindent 12 }}
            {{- include "janua.variables" (list "JANUA_" .Values.nodeSettings) | trim | nindent 12 }}
          {{- with .Values.envFrom }}
          envFrom: {{ toJson . }}
          {{- end }}
          resources: {{ toJson .Values.resources }}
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
            {{- if $files }}
            - { name: config, mountPath: /config, readOnly: true }
            {{- end }}
            {{- if $backup.existingClaim }}
            - { name: backups, mountPath: /backups }
            {{- end }}
      volumes:
        - { name: tmp, emptyDir: {} }
        {{- with $files }}
        - { name: config, projected: { sources: {{ toJson . }} } }
        {{- end }}
        {{- with $backup.existingClaim }}
        - { name: backups, persistentVolumeClaim: { claimName: {{ quote . }} } }
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ quote .Values.persistence.size }} }
