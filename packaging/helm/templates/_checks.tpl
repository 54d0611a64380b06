{{- /*
Refuses changes after which the cluster would have no majority, or that would have no effect. Gets the root context as "root", and the checksums of the new
pod template and first document. "helm template" cannot read the running pods, so only the number of replicas is checked then.
*/}}
{{- define "mailraft.checks" }}
{{- $root := .root }}
{{- $name := include "mailraft.name" $root }}
{{- $replicas := int $root.Values.replicas }}
{{- if or (lt $replicas 3) (gt $replicas 9) }}
  {{- fail (printf "replicas is %d, but must be 3 to 9; with fewer than three, each restart of a pod stops the cluster" $replicas) }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" $root.Release.Namespace $name }}
  {{- $annotations := .metadata.annotations | default dict }}
  {{- $before := int .spec.replicas }}
  {{- $members := list }}
  {{- $ready := list }}
  {{- $down := list }}
  {{- $downBeforeRestart := list }}
  {{- range $ordinal := until $before }}
    {{- $pod := printf "%s-%d" $name $ordinal }}
    {{- $status := lookup "v1" "Pod" $root.Release.Namespace $pod | dig "status" "containerStatuses" (list dict) | first }}
    {{- if ge $ordinal $replicas }}
      {{- /* A removed node refuses to start, and the status of its pod has this error. */}}
      {{- $message := dig "state" "terminated" "message" (dig "lastState" "terminated" "message" "" $status) $status }}
      {{- if or $status.started (not (contains "was removed from" $message)) }}
        {{- $members = append $members $pod }}
      {{- end }}
    {{- else if $status.ready }}
      {{- $ready = append $ready $pod }}
      {{- /* Kubernetes restarts pods from the last to the first, and waits only for those that it has restarted. */}}
      {{- $downBeforeRestart = $down }}
    {{- else }}
      {{- $down = append $down $pod }}
    {{- end }}
  {{- end }}
  {{- $hasMajority := gt (len $ready) (len $down) }}
  {{- $restarts := ne (get $annotations "checksum/pods") $.pods }}
  {{- $skip := printf "To skip this check once, add --set uncheckedRevision=%d" $root.Release.Revision }}
  {{- if and (ne (get $annotations "checksum/first-document") $.document) $ready }}
    {{- fail "firstDocument has no effect after the installation: restore its old value, and use \"mailraft config apply\"" }}
  {{- else if eq (int $root.Values.uncheckedRevision) $root.Release.Revision }}
  {{- else if $members }}
    {{- fail (printf "%s may still count for the majority: first run \"kubectl exec %s-0 -- mailraft node remove %s\", and wait a minute. %s" (join ", " $members) $name (last $members) $skip) }}
  {{- else if and (lt $replicas $before) $down }}
    {{- fail (printf "cannot reduce replicas while these pods are not ready: %s. %s" (join ", " $down) $skip) }}
  {{- else if and $restarts $hasMajority $downBeforeRestart }}
    {{- fail (printf "this change restarts the pods, and a shard could lose its majority, because these are not ready: %s. Repair them first. %s" (join ", " $downBeforeRestart) $skip) }}
  {{- end }}
{{- end }}
{{- end }}
