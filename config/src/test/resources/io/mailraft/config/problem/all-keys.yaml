# A document that uses all sections.
version: 7
zones:
  bulk:
    connections: 40
    host: mx.example.net
    port: 2525
    tls: verify
    implicitTls: true
    certificateName: relay.example.net
    certificateSha256: 0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
    auth: { user: ann, secret: relay-password }
    clientCertificateSecret: relay-certificate
    rate: 100/second
    dailyLimit: 500
    ipv6: prefer
    poolHash: sender
    pool:
      - { address: 192.0.2.10, name: a.mx.example, weight: 3, warmup: { start: 2026-01-31, perDay: [50, 100], overflow: default }, publicAddress: 198.51.100.7 }
      - { node: n1 }
      - { address: 192.0.2.11, name: b.mx.example, proxy: { socks5: "proxy.example.com:1080", auth: { user: ann, secret: proxy-password } } }
      - { address: 192.0.2.12, name: c.mx.example, proxy: { haproxy: "proxy.example.com:2526" } }
    routingHeaders: { x-user-id: "123" }
    senderDomains: [example.com]
    recipientDomains: [example.net]
    originAddresses: [192.0.2.0/24]
    receivers:
      default:
        rate: 600/minute
        burst: 20
        connections: 10
        per: zone
        automation: [{ when: policy, times: 5, within: 1h, do: change_zone, zone: default, for: 2h }]
        retry: [5m, 1h]
        expireAfter: 1d
        connectTimeout: 30s
        greetingTimeout: 5m
        commandTimeout: 5m
        dataStartTimeout: 2m
        dataBlockTimeout: 3m
        dataEndTimeout: 10m
        idleTimeout: 30s
        maxMessagesPerConnection: 100
        maxRecipientsPerTransaction: 50
        tls: require
receivers:
  example.org:
    rate: 600/minute
    burst: 20
    connections: 10
    per: zone
    automation: [{ when: policy, times: 5, within: 1h, do: change_zone, zone: default, for: 2h }]
    retry: [5m, 1h]
    expireAfter: 1d
    connectTimeout: 30s
    greetingTimeout: 5m
    commandTimeout: 5m
    dataStartTimeout: 2m
    dataBlockTimeout: 3m
    dataEndTimeout: 10m
    idleTimeout: 30s
    maxMessagesPerConnection: 100
    maxRecipientsPerTransaction: 50
    tls: require
quotas:
  accounts:
    default: { messages: 1000/hour, recipients: 2000/hour, highPriority: 100/minute }
    ann: { unlimited: true }
  senderDomains:
    default: { messages: 1000/hour, recipients: 2000/hour }
    example.com: { unlimited: true }
blocklistPause: 6h
dkim: { provider: provider.example }
selfService: { maxKeys: 10, maxWebhooks: 5, maxWebhooksTotal: 1000, maxEventAge: 1d, allowedNetworks: [192.0.2.0/24] }
webhooks:
  maxBytes: 1GiB
  endpoints:
    shop:
      url: https://shop.example.com/mail-events
      secret: [webhook-2026, webhook-2025]
      format: standard
      headerFields: [X-Order-Id]
      events: [delivered, bounced]
      zones: bulk
      accounts: [ann]
      tags: [orders]
      maxEventsPerRequest: 100
      maxRequestBytes: 64KiB
      timeout: 20s
      allowedNetworks: [10.0.0.0/8]
      secretHeaders: { Authorization: shop-token }
replies:
  - { match: too many, host: "*.example.net", category: rate_limited, action: slow_down }
notifications: { default: [failure], delayAfter: 4h }
mailerDaemon: { name: Mail Delivery, address: mailer-daemon@example.com, postmaster: postmaster@example.com }
suppression: { unknownRecipients: 90d, complaints: 3650d, listComplaintsStopAllMail: true, maxEntriesPerAccount: 5000, maxEntriesForAllMail: 50000 }
reports: { domain: bounces.example.com, postmaster: postmaster@example.com, zones: [bulk], forwardToSender: false, maxQueuedBytes: 2GiB, trusted: [fbl.example.net, 192.0.2.0/24] }
unsubscribe: { url: "https://unsubscribe.example.com" }
hooks:
  checks:
    virus: { milter: "unix:/run/clamav/milter.sock" }
    spam:
      rspamd: http://127.0.0.1:11333
      secretHeaders: { Password: rspamd }
      headers: { Settings-ID: outbound }
      actions: { reject: hold, add header: zone bulk }
      listeners: [feeder]
      zones: bulk
      accounts: [ann]
      skipAboveBytes: 20MiB
      timeout: 10s
      maxCalls: 5
      onError: continue
      dryRun: true
  plugins:
    accounts: { settings: { url: "jdbc:h2:mem:", size: 4 }, timeout: 5s, maxCalls: 16, onError: defer }
  scripts:
    policy: { code: "function sender() {}", onError: continue }
  http:
    shop: { url: https://shop.example.com/mail-policy, format: json, events: [sender], secretHeaders: { Authorization: shop-token }, timeout: 5s, maxCalls: 16, onError: defer }
rewriting:
  addresses:
    - { match: "*@*.internal", replace: "*@example.com", in: [envelope_sender, envelope_recipient, header_sender, header_recipient], zones: [bulk], senderDomains: ["*.internal"], recipientDomains: [example.net] }
  srs: { domain: srs.example.com, secret: [srs-2026, srs-2025], ownDomains: [example.com], zones: [bulk], acceptShortHashes: true }
  headers:
    - { remove: X-Mailer, set: { Subject: "[Test] {value}" }, add: { X-Account: "{account}" }, zones: bulk, senderDomains: example.com, recipientDomains: example.net }
  copies:
    - { to: archive@example.com, zones: bulk, senderDomains: example.com, recipientDomains: example.net }
  footer: { text: Example Ltd, html: <p>Example Ltd</p>, zones: bulk, senderDomains: example.com, recipientDomains: example.net }
senders:
  automation:
    - { when: complaints, above: 0.3%, within: 1d, minimum: 1000, do: change_zone, zone: bulk, for: 7d, except: [ann] }
deliveryLog: { enabled: true, keep: 90d, maxBytes: 10GiB, hashAddresses: true }
console:
  passwords: false
  oidc:
    issuer: https://login.example.com
    clientId: mailraft
    secret: console
    url: https://mail.example.com
    scopes: [email, groups]
    nameClaim: email
    groupsClaim: groups
    roles: { read: [support], operate: [postmasters], admin: [mail-admins] }
acme: { names: [mail.example.com], acceptTerms: true, email: postmaster@example.com, directory: "https://ca.example.com/directory" }
