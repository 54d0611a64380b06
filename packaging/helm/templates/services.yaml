# For clients: SMTP and HTTP on any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "mailraft.name" . }}
  labels: {{- include "mailraft.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "mailraft.selector" . | nindent 4 }}
  ports:
    - { name: smtp, port: 2525, targetPort: smtp }
    - { name: http, port: 8080, targetPort: http }
---
# Host names of the nodes, for each other.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "mailraft.name" . }}-nodes
  labels: {{- include "mailraft.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "mailraft.selector" . | nindent 4 }}
  ports:
    - { name: raft, port: 7100, targetPort: raft }
