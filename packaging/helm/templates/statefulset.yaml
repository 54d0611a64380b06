{{- define "mailraft.pod" -}}
{{- $name := include "mailraft.name" . -}}
metadata:
  labels:
    {{- include "mailraft.selector" . | nindent 4 }}
    {{- with .Values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    checksum/settings: {{ include (print .Template.BasePath "/settings.yaml") . | sha256sum }}
    prometheus.io/scrape: "true"
    prometheus.io/port: "9464"
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  # After the drain, a node stops within 10 s.
  terminationGracePeriodSeconds: {{ add .Values.drainSeconds 30 }}
  imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
  nodeSelector: {{ toJson .Values.nodeSelector }}
  tolerations: {{ toJson .Values.tolerations }}
  priorityClassName: {{ quote .Values.priorityClassName }}
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    fsGroup: 10001
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: { type: RuntimeDefault }
  {{- if .Values.oneNodePerMachine }}
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: {{- include "mailraft.selector" . | nindent 14 }}
  {{- end }}
  topologySpreadConstraints:
    - topologyKey: topology.kubernetes.io/zone
      maxSkew: 1
      whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" .Values.strictZoneSpread }}
      labelSelector:
        matchLabels: {{- include "mailraft.selector" . | nindent 10 }}
  containers:
    - name: mailraft
      image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command: [bash, /run/mailraft/chart/start]
      env:
        - name: MAILRAFT_CONFIG_NODE_ID
          valueFrom:
            fieldRef: { fieldPath: metadata.name }
        - name: POD_ZONE
          valueFrom:
            fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" }
        - { name: NODES_DOMAIN, value: {{ include "mailraft.domain" . }} }
        {{- with .Values.env }}{{ toYaml . | nindent 8 }}{{ end }}
      ports:
        - { name: smtp, containerPort: 2525 }
        - { name: http, containerPort: 8080 }
        - { name: metrics, containerPort: 9464 }
        - { name: raft, containerPort: 7100 }
      # Up to a day, because the node may first copy a large queue, or wait for other nodes or for a join token.
      startupProbe:
        httpGet: { path: /healthz, port: metrics }
        periodSeconds: 2
        failureThreshold: 43200
      livenessProbe:
        httpGet: { path: /healthz, port: metrics }
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet: { path: /readyz, port: metrics }
        periodSeconds: 3
        timeoutSeconds: 3
      lifecycle:
        # The other nodes take over the deliveries and the leadership.
        preStop:
          exec:
            command:
              - bash
              - -c
              - mailraft node drain "$MAILRAFT_CONFIG_NODE_ID" --until-restart --wait {{ .Values.drainSeconds }}s --reason 'pod stops'
      terminationMessagePolicy: FallbackToLogsOnError
      resources: {{ toJson .Values.resources }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
      volumeMounts:
        - { name: data, mountPath: /var/lib/mailraft }
        - { name: etc, mountPath: /etc/mailraft }
        - { name: settings, mountPath: /etc/mailraft/conf.d }
        - { name: chart, mountPath: /run/mailraft/chart }
        - { name: cluster, mountPath: /run/mailraft/cluster }
        - { name: users, mountPath: /run/mailraft/users }
        - { name: tmp, mountPath: /tmp }
        {{- if .Values.tlsSecret }}
        - { name: tls, mountPath: /run/mailraft/tls }
        {{- end }}
        {{- with .Values.volumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  volumes:
    - { name: etc, emptyDir: {} }
    - { name: tmp, emptyDir: {} }
    - name: settings
      configMap: { name: {{ $name }}, items: [{ key: settings.yaml, path: settings.yaml }] }
    - name: chart
      configMap: { name: {{ $name }} }
    - name: cluster
      secret: { secretName: {{ .Values.clusterSecret | default (print $name "-cluster") }}, defaultMode: 0440 }
    - name: users
      secret: { secretName: {{ $name }}-users, items: [{ key: users, path: users }], defaultMode: 0440 }
    {{- with .Values.tlsSecret }}
    - name: tls
      secret: { secretName: {{ . }}, defaultMode: 0440 }
    {{- end }}
    {{- with .Values.volumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}

{{- $pod := include "mailraft.pod" . }}
{{- $document := toJson .Values.firstDocument | sha256sum }}
{{- include "mailraft.checks" (dict "root" . "pods" (sha256sum $pod) "document" $document) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "mailraft.name" . }}
  labels: {{- include "mailraft.labels" . | nindent 4 }}
  annotations:
    checksum/pods: {{ sha256sum $pod }}
    checksum/first-document: {{ $document }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ include "mailraft.name" . }}-nodes
  # The first start of a cluster needs all nodes.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "mailraft.selector" . | nindent 6 }}
  template: {{- $pod | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size }} }
