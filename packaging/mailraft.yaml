# Settings of this Mailraft node. The node is reachable from this machine only, until you run "mailraft setup".
# "mailraft config get --effective" prints the values in force. All keys: docs/reference/configuration.md in the documentation of the package.
# Files in conf.d beside this one, like conf.d/10-smtp.yaml, are merged into it. "mailraft config check" checks all of them.

node:
  dataDir: /var/lib/mailraft    # queue and state of the node
  user: mailraft                # if root starts a node by hand, it runs as this user
  # addresses: [192.0.2.11]     # addresses of this machine that mail may be sent from

smtp:
  listen: "127.0.0.1:2525"      # "192.0.2.11:587" needs "allow", or accounts
  # hostname: mx1.example.com   # name in the greeting; by default that of another listener, or of this machine
  # allow: [192.0.2.0/24]       # clients that may submit mail

# After "mailraft setup", conf.d/zz-setup.yaml has the public address of this listener. The address below then serves the web console.
http:
  listen: "127.0.0.1:8080"      # web console, API for sending, health checks and metrics
  loopbackRights: [send]        # without an account; with "read", the users of this machine could read the mail of each other

# Zones, a smarthost, limits and webhooks are settings of the cluster. Change them on the running node:
#   mailraft config edit
#   mailraft config apply --patch '{zones: {default: {host: smarthost.example.com}}}'
