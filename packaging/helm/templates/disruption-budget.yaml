# One node at a time, because a shard with three replicas needs two of them, also in a larger cluster.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "mailraft.name" . }}
  labels: {{- include "mailraft.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "mailraft.selector" . | nindent 6 }}
