{{- /*
Refuses changes that would cost the majority, or that would have no effect. Gets the root context as "root", and the checksums of the new
pod template and first document. "helm template" cannot read the running pods, so only the number of replicas is checked then.
*/}}
{{- define "mailraft.checks" }}
{{- $root := .root }}
{{- $name := include "mailraft.name" $root }}
{{- $replicas := int $root.Values.replicas }}
{{- if or (lt $replicas 3) (gt $replicas 9) }}
  {{- fail (printf "replicas is %d, but must be 3 to 9: fewer nodes lose their majority whenever a pod restarts" $replicas) }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" $root.Release.Namespace $name }}
  {{- $annotations := .metadata.annotations | default dict }}
  {{- $before := int .spec.replicas }}
  {{- $running := list }}
  {{- $ready := list }}
  {{- $down := list }}
  {{- $downBeforeRestart := list }}
  {{- range $ordinal := until $before }}
    {{- $pod := printf "%s-%d" $name $ordinal }}
    {{- $status := lookup "v1" "Pod" $root.Release.Namespace $pod | dig "status" "containerStatuses" (list dict) | first }}
    {{- if and $status.started (ge $ordinal $replicas) }}
      {{- $running = append $running $pod }}
    {{- else if ge $ordinal $replicas }}
    {{- else if $status.ready }}
      {{- $ready = append $ready $pod }}
      {{- /* Kubernetes restarts pods from the last to the first, and waits only for those that it has restarted. */}}
      {{- $downBeforeRestart = $down }}
    {{- else }}
      {{- $down = append $down $pod }}
    {{- end }}
  {{- end }}
  {{- $kept := min $before $replicas }}
  {{- $majority := div $kept 2 | add1 }}
  {{- $restarts := ne (get $annotations "checksum/pods") $.pods }}
  {{- if and (ne (get $annotations "checksum/first-document") $.document) (or $ready $running) }}
    {{- fail "firstDocument has no effect after the installation: restore its old value, and use \"mailraft config apply\"" }}
  {{- else if $root.Values.skipMajorityCheck }}
  {{- else if $running }}
    {{- fail (printf "%s would still count for the majority: first run \"kubectl exec %s-0 -- mailraft node remove %s\"" (join ", " $running) $name (last $running)) }}
  {{- else if and (lt $replicas $before) $down }}
    {{- fail (printf "cannot reduce replicas while these pods are not ready: %s" (join ", " $down)) }}
  {{- else if and $restarts (ge (len $ready) $majority) (lt (sub $kept (len $downBeforeRestart | add1)) $majority) }}
    {{- fail (printf "this change restarts the pods, and the cluster would lose its majority, because these are not ready: %s; repair them first, or set skipMajorityCheck" (join ", " $downBeforeRestart)) }}
  {{- end }}
{{- end }}
{{- end }}
