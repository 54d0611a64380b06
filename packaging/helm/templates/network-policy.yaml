{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "mailraft.name" . }}
  labels: {{- include "mailraft.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "mailraft.selector" . | nindent 6 }}
  policyTypes: [Ingress{{ if .Values.networkPolicy.egress }}, Egress{{ end }}]
  ingress:
    - from: {{ toJson .Values.networkPolicy.clients }}
      ports: [{ port: smtp }, { port: http }]
    - from: {{ toJson .Values.networkPolicy.monitoring }}
      ports: [{ port: metrics }]
    - from:
        - podSelector:
            matchLabels: {{- include "mailraft.selector" . | nindent 14 }}
      ports: [{ port: raft }]
  {{- with .Values.networkPolicy.egress }}
  egress:
    - to:
        - podSelector:
            matchLabels: {{- include "mailraft.selector" $ | nindent 14 }}
      ports: [{ port: raft }]
    - ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
