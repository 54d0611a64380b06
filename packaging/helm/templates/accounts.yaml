{{- $name := include "mailraft.name" . }}
{{- $old := lookup "v1" "Secret" .Release.Namespace (print $name "-users") | dig "data" dict }}
{{- $hashes := dict }}
{{- $users := "# accounts of the chart\n" }}
{{- range .Values.accounts }}
{{- $secret := printf "%s-account-%s" $name .name }}
{{- $password := lookup "v1" "Secret" $.Release.Namespace $secret | dig "data" "password" (randAlphaNum 32 | b64enc) | b64dec }}
{{- /* Each hash has a new salt, and a changed line ends the sessions of its account. So a hash is kept while its password is. */}}
{{- $key := printf "%s:%s" .name $password | sha256sum }}
{{- $hash := get $old $key | b64dec | default (bcrypt $password) }}
{{- $_ := b64enc $hash | set $hashes $key }}
{{- $users = printf "%s%s\n" $users (list .name $hash (join "," .rights) | compact | join ":") }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/basic-auth
metadata:
  name: {{ $secret }}
  labels: {{- include "mailraft.labels" $ | nindent 4 }}
data:
  username: {{ b64enc .name }}
  password: {{ b64enc $password }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-users
  labels: {{- include "mailraft.labels" . | nindent 4 }}
data: {{- b64enc $users | set $hashes "users" | toYaml | nindent 2 }}
