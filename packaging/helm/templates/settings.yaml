apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "mailraft.name" . }}
  labels: {{- include "mailraft.labels" . | nindent 4 }}
data:
  settings.yaml: |
    {{- include "mailraft.settings" . | nindent 4 }}
  # The script adds the peers.
  cluster.yaml: |
    cluster:
      {{- .Values.settings.cluster | default dict | deepCopy | mergeOverwrite (dict "name" "mailraft") | toYaml | nindent 6 }}
  {{- range $pod, $rack := .Values.racks }}
  {{ $pod }}.rack: {{ quote $rack }}
  {{- end }}
  start: |
    {{- .Files.Get "start" | nindent 4 }}
