# Settings of a Mailraft node. Every value that is set here is the default, so the node works as it is:
#   mailraft start -d DIR         (DIR is the directory of this file)
#   mailraft status -d DIR
#
# docs/reference/configuration.md lists all keys. "mailraft config get --effective -d DIR" prints the values in force.
# Files in conf.d beside this one, like conf.d/10-smtp.yaml, are merged into it.

node:
  # id: n1                      # name of the node; "mailraft node join" chooses another one
  # dataDir: data               # queue and state of the node; relative to the directory of this file
  # user: mailraft              # if root starts the node, it runs as this user, and can still listen on port 25 or 587
  # addresses: [192.0.2.11]     # addresses of this machine that mail may be sent from

smtp:
  listen: "127.0.0.1:2525"
  # hostname: mx1.example.com   # name in the greeting; by default that of another listener, or of this machine
  # allow: [192.0.2.0/24]       # clients that may submit mail; required to listen beyond this machine

http:
  listen: "127.0.0.1:8080"      # API for sending, health checks and metrics

admin:
  listen: "127.0.0.1:9090"      # port for the commands; only on this machine

# cluster:
#   peers: { n1: "127.0.0.1:7100" }   # Raft port of each node; change it to run a second node on this machine

log:
  level: info                   # error, warn, info or debug
  format: text                  # text or json

# Zones, a smarthost, limits and webhooks are settings of the cluster (docs/reference/cluster-document.md). Change them on the running node:
#   mailraft config edit -d DIR
#   mailraft config apply -d DIR --patch '{zones: {default: {host: smarthost.example.com}}}'
