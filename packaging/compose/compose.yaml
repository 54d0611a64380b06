# Three nodes of Mailraft on one machine. docs/start/installation.md describes the steps before "docker compose up".
name: mailraft

x-node: &node
  image: mailraft
  restart: unless-stopped
  # A node stops within 10 s.
  stop_grace_period: 20s
  secrets: [ca.crt, tls.crt, tls.key, secrets.key]

services:
  n1:
    <<: *node
    environment: { MAILRAFT_CONFIG_NODE_ID: n1 }
    ports: ["127.0.0.1:2525:2525", "127.0.0.1:8080:8080", "127.0.0.1:9464:9464"]
    volumes: ["n1:/var/lib/mailraft", "./mailraft.yaml:/etc/mailraft/mailraft.yaml:ro"]
  n2:
    <<: *node
    environment: { MAILRAFT_CONFIG_NODE_ID: n2 }
    ports: ["127.0.0.1:2526:2525", "127.0.0.1:8081:8080", "127.0.0.1:9465:9464"]
    volumes: ["n2:/var/lib/mailraft", "./mailraft.yaml:/etc/mailraft/mailraft.yaml:ro"]
  n3:
    <<: *node
    environment: { MAILRAFT_CONFIG_NODE_ID: n3 }
    ports: ["127.0.0.1:2527:2525", "127.0.0.1:8082:8080", "127.0.0.1:9466:9464"]
    volumes: ["n3:/var/lib/mailraft", "./mailraft.yaml:/etc/mailraft/mailraft.yaml:ro"]

volumes:
  n1:
  n2:
  n3:

# The key of the authority, ca.key, stays outside of the containers: it could issue a certificate for any node.
secrets:
  ca.crt: { file: ./certificates/ca.crt }
  tls.crt: { file: ./certificates/tls.crt }
  tls.key: { file: ./certificates/tls.key }
  secrets.key: { file: ./certificates/secrets.key }
