# Only the nodes reach the cluster port and the admin port. Probes and `kubectl port-forward` are not affected.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
spec:
  podSelector:
    matchLabels: {{ include "janua.selector" . }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: http }{{ if .Values.acme.enabled }}, { port: redirect }{{ end }}]
    - ports: [{ port: cluster }, { port: admin }]
      from:
        - podSelector:
            matchLabels: {{ include "janua.selector" . }}
    {{- with .Values.networkPolicy.adminFrom }}
    - ports: [{ port: admin }]
      from: {{ toJson . }}
    {{- end }}
