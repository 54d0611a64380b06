# Three nodes of Mailraft and a test receiver on one machine: "./up", which also builds the image. No mail leaves the machine.
name: mailraft

x-node: &node
  image: mailraft
  # The image is a local one. A registry could have another one with this name.
  pull_policy: never
  restart: unless-stopped
  # A node stops within 10 s.
  stop_grace_period: 20s
  # A node that has lost its volume first copies all data from the others.
  entrypoint: [bash, -c, mailraft node rejoin --if-lost && exec mailraft start]
  depends_on:
    credentials: { condition: service_completed_successfully }
    receiver: { condition: service_started }
  healthcheck:
    test: [CMD, bash, -c, 'exec 3<>/dev/tcp/$$HOSTNAME/9464 && printf "GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n" >&3 && read -r _ status _ <&3 && [ "$$status" = 200 ]']
    interval: 5s
    start_period: 5m

services:
  n1:
    <<: *node
    environment: { MAILRAFT_CONFIG_NODE_ID: n1 }
    ports: ["127.0.0.1:2525:2525", "127.0.0.1:8080:8080", "127.0.0.1:9464:9464"]
    volumes: ["n1:/var/lib/mailraft", &secrets "credentials:/run/secrets:ro", &settings "./mailraft.yaml:/etc/mailraft/mailraft.yaml:ro"]
  n2:
    <<: *node
    environment: { MAILRAFT_CONFIG_NODE_ID: n2 }
    ports: ["127.0.0.1:2526:2525", "127.0.0.1:8081:8080", "127.0.0.1:9465:9464"]
    volumes: ["n2:/var/lib/mailraft", *secrets, *settings]
  n3:
    <<: *node
    environment: { MAILRAFT_CONFIG_NODE_ID: n3 }
    ports: ["127.0.0.1:2527:2525", "127.0.0.1:8082:8080", "127.0.0.1:9466:9464"]
    volumes: ["n3:/var/lib/mailraft", *secrets, *settings]

  # Creates the certificate of the nodes and the key for secrets, at the first start.
  credentials:
    image: mailraft
    pull_policy: never
    network_mode: none
    entrypoint: [java, -cp, /usr/lib/mailraft/lib/*, io.mailraft.demo.compose.NodeCredentials, /var/lib/mailraft, n1, n2, n3]
    volumes: ["credentials:/var/lib/mailraft"]

  # Accepts all mail, and prints it.
  receiver:
    image: mailraft
    pull_policy: never
    restart: unless-stopped
    entrypoint: [java, -Xmx128m, -cp, /usr/lib/mailraft/lib/*, io.mailraft.demo.compose.PrintingReceiver, "2525"]

  # Prints an API key at the first start, and a link to the console at each start.
  welcome:
    image: mailraft
    pull_policy: never
    network_mode: service:n1
    depends_on:
      n1: { condition: service_healthy }
    entrypoint: [bash, -c, "mailraft account show app >/dev/null 2>&1 || mailraft account add --generate app && mailraft console login"]
    environment: { MAILRAFT_CONFIG_NODE_ID: n1 }
    volumes: ["n1:/var/lib/mailraft:ro", *secrets, *settings]

volumes:
  n1:
  n2:
  n3:
  credentials:
