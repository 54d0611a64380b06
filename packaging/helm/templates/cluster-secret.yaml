{{- if not .Values.clusterSecret }}
{{- $name := include "mailraft.name" . }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-cluster
  labels: {{- include "mailraft.labels" . | nindent 4 }}
  annotations:
    # The volumes outlive "helm uninstall", and secrets.key decrypts a part of them.
    helm.sh/resource-policy: keep
# "helm template" cannot find the existing keys, and generates new ones. Kubernetes must not accept them.
immutable: true
data:
{{- with lookup "v1" "Secret" .Release.Namespace (print $name "-cluster") }}
  {{- toYaml .data | nindent 2 }}
{{- else }}
  {{- if lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" $name) }}
    {{- fail (printf "the volumes of this cluster exist, but not the Secret %s-cluster with its keys: restore it, set clusterSecret, or delete the volumes" $name) }}
  {{- end }}
  {{- $hosts := list }}
  {{- range until 9 }}
    {{- $hosts = printf "%s-%d.%s" $name . (include "mailraft.domain" $) | append $hosts }}
  {{- end }}
  {{- /* The key of the authority is not stored, so nobody can issue another certificate. */}}
  {{- $authority := genCA $name 3650 }}
  {{- $certificate := genPrivateKey "ecdsa" | genSignedCertWithKey "node" nil $hosts 3650 $authority }}
  {{- /* Helm writes keys as in RFC 5915, and nodes read PKCS #8 (RFC 5208). For the curve P-256, that only adds a fixed header. */}}
  {{- $key := regexReplaceAll "-----[A-Z ]+-----|\\s" $certificate.Key "" | b64dec }}
  {{- $pkcs8 := print (b64dec "MIGTAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBHk=") $key | b64enc | wrapWith 64 "\n" }}
  ca.crt: {{ b64enc $authority.Cert }}
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ printf "-----BEGIN %[1]s-----\n%[2]s\n-----END %[1]s-----\n" "PRIVATE KEY" $pkcs8 | b64enc }}
  secrets.key: {{ randBytes 32 | sha256sum | b64enc }}
{{- end }}
{{- end }}
