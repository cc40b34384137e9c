{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ toJson .Values.podMonitor.labels }}
spec:
  # The alerting rules expect the job janua.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{ include "janua.selector" . }}
  podMetricsEndpoints:
    - port: admin
      path: /metrics
      # Alerts then name the node, and a new IP address begins no new series.
      relabelings:
        - { action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance }
{{- end }}
