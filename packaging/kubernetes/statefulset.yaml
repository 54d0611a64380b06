apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mailraft
  labels: { app.kubernetes.io/name: mailraft }
spec:
  replicas: 3
  serviceName: mailraft-nodes
  # The first start of a cluster needs all nodes.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: mailraft }
  template:
    metadata:
      labels: { app.kubernetes.io/name: mailraft }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 90
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      # One machine must not hold a majority.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: { app.kubernetes.io/name: mailraft }
      # A node whose volume was replaced by an empty one copies all data from the others. Otherwise, this does nothing.
      initContainers:
        - name: rejoin
          image: mailraft
          args: [node, rejoin, --if-lost, -c, /etc/mailraft/mailraft.yaml]
          env: &env
            - name: MAILRAFT_CONFIG_NODE_ID
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          resources: &resources
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext: &security
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts: &mounts
            - { name: data, mountPath: /var/lib/mailraft }
            - { name: settings, mountPath: /etc/mailraft/mailraft.yaml, subPath: mailraft.yaml }
            - { name: certificates, mountPath: /etc/mailraft/certificates }
            - { name: tmp, mountPath: /tmp }
      containers:
        - name: mailraft
          image: mailraft
          env: *env
          ports:
            - { name: smtp, containerPort: 2525 }
            - { name: http, containerPort: 8080 }
            - { name: metrics, containerPort: 9464 }
            - { name: raft, containerPort: 7100 }
          # A node answers when it has joined the cluster, which takes longer if others are missing.
          startupProbe:
            httpGet: { path: /healthz, port: metrics }
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /healthz, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            # The other nodes take over, and clients get no new connections to this pod. Then the node stops within 10 s.
            preStop:
              exec:
                command:
                  - bash
                  - -c
                  - mailraft node drain "$MAILRAFT_CONFIG_NODE_ID" --until-restart --wait 60s --reason 'pod stops'
          resources: *resources
          securityContext: *security
          volumeMounts: *mounts
      volumes:
        - name: settings
          configMap: { name: mailraft-settings }
        - name: certificates
          secret: { secretName: mailraft-certificates, defaultMode: 0440 }
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
