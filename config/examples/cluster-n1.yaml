# Node n1 of three machines. Only node, the certificates and the addresses differ between them;
# cluster.peers is the same on every node.
node:
  id: n1
  dataDir: /var/lib/mailraft
  secretsKeyFile: /etc/mailraft/secrets.key   # the same file on every node; encrypts DKIM keys and passwords
  addresses: [192.0.2.11]        # local addresses that the node sends from

cluster:
  name: example
  peers:
    n1: "192.0.2.11:7100"
    n2: "192.0.2.12:7100"
    n3: "192.0.2.13:7100"
  tls:                          # the subjectAltName of each certificate is the node's host in peers
    certificate: /etc/mailraft/tls/n1.crt
    key: /etc/mailraft/tls/n1.key
    authority: /etc/mailraft/tls/authority.crt

smtp:
  listen: "192.0.2.11:2525"
  hostname: mx1.example.com
  allow: [192.0.2.0/24]         # clients that may send mail; required beyond loopback
  trustRouting: false           # whether clients may choose the zone with X-Sending-Zone

http:
  listen: "192.0.2.11:8080"
  allow: [192.0.2.0/24]         # clients that may connect, and read health and metrics
  # anonymous: [send, read]     # their rights without an account; by default, only clients on loopback have any

zones:                          # first version of the cluster document
  default: {}
  offers:  { connections: 20, senderDomains: [offers.example.com, "*.news.example.com"] }
