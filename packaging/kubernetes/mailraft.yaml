# Settings of all nodes. The name of a node is that of its pod.
node:
  dataDir: /var/lib/mailraft/data
  secretsKeyFile: /etc/mailraft/certificates/secrets.key
cluster:
  name: mailraft
  peers:
    mailraft-0: "mailraft-0.mailraft-nodes:7100"
    mailraft-1: "mailraft-1.mailraft-nodes:7100"
    mailraft-2: "mailraft-2.mailraft-nodes:7100"
  tls:
    certificate: /etc/mailraft/certificates/tls.crt
    key: /etc/mailraft/certificates/tls.key
    authority: /etc/mailraft/certificates/ca.crt
# Clients need an account, because any pod can give itself a label. Passwords cross the network of the pods without TLS. If that
# network is not encrypted or trusted, add "tls" to both listeners and remove allowPlaintext.
smtp:
  listen: "0.0.0.0:2525"
  # hostname: mx.example.com    # name in the greeting and in EHLO
  # Networks of pods and machines. network-policy.yaml limits them to pods with the label mailraft-client.
  allow: [10.0.0.0/8, 100.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16]
  auth: { required: true, allowPlaintext: true }
# Without "allow", /metrics needs an account on this port.
http:
  listen: "0.0.0.0:8080"
  auth: { required: true, allowPlaintext: true }
# For the probes and for Prometheus, without an account. Add the network of the machines if it is another one.
metrics:
  listen: "0.0.0.0:9464"
  allow: [10.0.0.0/8, 100.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16]
# The first cluster document. Afterwards, change it with "mailraft config apply".
zones:
  default:
    connections: 50
    # Pods change their addresses, so the sources are named by node. Each can have a "name" for EHLO, and a "publicAddress" if
    # receivers see the address of a machine or gateway.
    pool: [{ node: mailraft-0 }, { node: mailraft-1 }, { node: mailraft-2 }]
