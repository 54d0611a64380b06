# Settings of all nodes. compose.yaml sets their names.
node:
  dataDir: /var/lib/mailraft/data
  secretsKeyFile: /run/secrets/secrets.key
cluster:
  name: mailraft
  peers: { n1: "n1:7100", n2: "n2:7100", n3: "n3:7100" }
  tls:
    certificate: /run/secrets/node.crt
    key: /run/secrets/node.key
    authority: /run/secrets/ca.crt
# The ports are published on 127.0.0.1 only. Clients then have the address of the container network.
# Other containers have such addresses too, so clients need an account. Passwords do not leave this machine.
smtp:
  listen: "0.0.0.0:2525"
  # For the printed links and commands.
  hostname: localhost
  allow: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]
  auth: { required: true, allowPlaintext: true }
# Without "allow", /metrics needs an account on this port.
http:
  listen: "0.0.0.0:8080"
  auth: { required: true, allowPlaintext: true }
metrics:
  listen: "0.0.0.0:9464"
  allow: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]
# The first cluster document: all mail goes to the test receiver. After the first start, change it with "mailraft config edit".
zones:
  default: { host: receiver, port: 2525, connections: 10 }
