# docs/start/kubernetes.md describes the installation, and how to grow and shrink the cluster.

# Number of nodes, 3 to 9. A pod after the third waits for a join token.
replicas: 3

image:
  repository: mailraft
  # Default: the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Volume of each node. Kubernetes does not allow changes after the installation.
storage:
  size: 20Gi
  # Default: that of the Kubernetes cluster.
  className: ""

# Each account gets a generated password, in a Secret like mailraft-account-app.
# Optional rights: trustRouting, anyDomain, read, operate.
accounts:
  - name: app
    rights: []

# Secret of the type kubernetes.io/tls for SMTP and HTTP. Without it, passwords cross the network of the pods in clear text.
tlsSecret: ""

# Secret with ca.crt, tls.crt, tls.key and secrets.key, for the connections between nodes. Default: the chart generates one,
# with a certificate for ten years. "helm uninstall" keeps this Secret and the volumes, but not the passwords of accounts.
#   tls.crt      for the hosts mailraft-0.mailraft-nodes.NAMESPACE.svc.cluster.local and so on, as server and as client
#   tls.key      in PKCS #8; for cert-manager, set privateKey.encoding: PKCS8
#   secrets.key  the output of "openssl rand -hex 32"; in an existing cluster, its present key
# Nodes with different authorities cannot connect, so delete all pods at once after a change of ca.crt.
# With "helm template", as in Argo CD, the chart cannot find the Secrets that it has generated: set clusterSecret and "accounts: []".
clusterSecret: ""

# Networks of pods and machines. The ports for SMTP and metrics reject other networks. HTTP is limited by accounts only.
networks: [10.0.0.0/8, 100.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16]

# Settings of the nodes, as in mailraft.yaml. They are merged into those of the chart.
settings: {}

# First version of the cluster document. After the installation, change the document with "mailraft config apply".
# If accounts belong to customers, add "untrustedAccounts: true", which sets quotas and limits each account to its own domains.
firstDocument:
  zones:
    default: {}

networkPolicy:
  enabled: true
  # Pods that can submit mail and open the console.
  clients:
    - namespaceSelector: {}
      podSelector:
        matchLabels: { mailraft-client: "true" }
  # Pods that can read metrics.
  monitoring:
    - namespaceSelector: {}
      podSelector:
        matchLabels: { mailraft-monitoring: "true" }
  # With rules here, nodes reach only these targets, DNS and each other. Use this to allow mail through proxies only.
  egress: []

service:
  # With a type that is reachable from outside, set tlsSecret, and add the clients to networkPolicy.clients and networks.
  type: ClusterIP
  annotations: {}

# Time in which a node can complete its deliveries before its pod stops.
drainSeconds: 60

# If false, one machine can run a majority of the nodes. Only for tests.
oneNodePerMachine: true

# Pods are spread over availability zones. If true, a pod waits instead of starting in a zone that has more pods than another.
# All machines then need the label topology.kubernetes.io/zone.
strictZoneSpread: false

# Rack of each pod, like { mailraft-0: zone-a }. Default: the zone of its machine, if Kubernetes copies that label to pods (from 1.35 on).
racks: {}

# Revision of the release for which the chart does not check that a majority of the nodes keeps running.
uncheckedRevision: 0

clusterDomain: cluster.local

resources:
  requests: { cpu: 500m, memory: 2Gi }
  limits: { memory: 2Gi }

# These keys are added to the pods, in the format of Kubernetes.
env: []
volumes: []
volumeMounts: []
nodeSelector: {}
tolerations: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}
