{{- define "mailraft.name" -}}
{{ contains "mailraft" .Release.Name | ternary .Release.Name (printf "%s-mailraft" .Release.Name) }}
{{- end }}

{{- define "mailraft.selector" -}}
app.kubernetes.io/name: mailraft
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "mailraft.labels" -}}
{{ include "mailraft.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- /* Domain of the host names of the pods. A pod finds its own full name in its hosts file, before DNS has it. */}}
{{- define "mailraft.domain" -}}
{{ include "mailraft.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- /* Settings that all nodes have, also those that join by token. */}}
{{- define "mailraft.settings" -}}
{{- $base := include "mailraft.baseSettings" . | fromYaml }}
{{- $own := omit .Values.settings "cluster" | deepCopy }}
{{- mergeOverwrite $base (deepCopy .Values.firstDocument) $own | toYaml }}
{{- end }}

{{- define "mailraft.baseSettings" -}}
node:
  dataDir: /var/lib/mailraft/data
  secretsKeyFile: /run/mailraft/cluster/secrets.key
cluster:
  tls:
    certificate: /run/mailraft/cluster/tls.crt
    key: /run/mailraft/cluster/tls.key
    authority: /run/mailraft/cluster/ca.crt
access:
  usersFile: /run/mailraft/users/users
smtp:
  listen: "0.0.0.0:2525"
  allow: {{ toJson .Values.networks }}
  {{- include "mailraft.listenerAccess" . | nindent 2 }}
# Without "allow", /metrics needs an account on this port.
http:
  listen: "0.0.0.0:8080"
  {{- include "mailraft.listenerAccess" . | nindent 2 }}
metrics:
  listen: "0.0.0.0:9464"
  allow: {{ toJson .Values.networks }}
{{- end }}

{{- /* Clients need an account, because any pod can give itself the label of the network policy. */}}
{{- define "mailraft.listenerAccess" -}}
auth: { required: true, allowPlaintext: {{ empty .Values.tlsSecret }} }
{{- if .Values.tlsSecret }}
tls: { certificate: /run/mailraft/tls/tls.crt, key: /run/mailraft/tls/tls.key }
{{- end }}
{{- end }}
