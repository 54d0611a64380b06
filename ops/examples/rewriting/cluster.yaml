# Mail of servers and staff that leaves a company. See docs/operate/rewriting.md.
zones:
  default: {}
rewriting:
  addresses:
    # Cron and monitoring write as root, with and without a domain.
    - { match: root, replace: ops@example.com }
    - { match: "root@*.internal", replace: ops@example.com }
    # Nobody outside can reply to internal names.
    - { match: "*@*.internal", replace: "*@example.com" }
  headers:
    - { remove: [X-Mailer, "X-Internal-*"], senderDomains: [example.com, "*.internal"] }
  copies:
    - { to: archive@example.com, senderDomains: [example.com, "*.internal"] }
  footer:
    text: |
      Example Ltd, 1 Example Street
      https://www.example.com
