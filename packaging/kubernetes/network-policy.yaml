# Only pods with the label mailraft-client: "true", in any namespace, can submit mail, and only those with mailraft-monitoring: "true"
# can read metrics. Nodes reach each other.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: mailraft
  labels: { app.kubernetes.io/name: mailraft }
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: mailraft }
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels: { mailraft-client: "true" }
      ports:
        - { port: smtp }
        - { port: http }
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels: { mailraft-monitoring: "true" }
      ports:
        - { port: metrics }
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: mailraft }
      ports:
        - { port: raft }
        - { port: http }
