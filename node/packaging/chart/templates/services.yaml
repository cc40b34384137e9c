# For clients. The console, /admin and /metrics are not available here.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
spec:
  selector: {{ include "janua.selector" . }}
  ports:
    - { name: http, port: 3000, targetPort: http }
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
