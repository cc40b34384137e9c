# For clients. The console, /admin and /metrics are not available here.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  annotations: {{ toJson .Values.serviceAnnotations }}
spec:
  selector: {{ include "janua.selector" . }}
  {{- if .Values.acme.enabled }}
  type: LoadBalancer
  # Rate limits need the IP address of the client.
  externalTrafficPolicy: Local
  ports:
    - { name: https, port: 443, targetPort: http }
    - { name: redirect, port: 80, targetPort: redirect }
  {{- else }}
  ports:
    - { name: http, port: 3000, targetPort: http }
  {{- end }}
---
# For the console and /admin. The network policy admits only the nodes and networkPolicy.adminFrom.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-admin
spec:
  selector: {{ include "janua.selector" . }}
  ports:
    - { name: admin, port: 3001, targetPort: admin }
---
# For the nodes, which find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "janua.selector" . }}
  ports:
    - { name: cluster, port: 7000, targetPort: cluster }
