# Alert rules for Prometheus. docs/reference/metrics.md shows how to use them.
# Each alert says what it means (description), what to do (remedy), and which page of the documentation has more (runbook). The job that
# scrapes the nodes must be called mailraft.
groups:
  - name: mailraft
    rules:
      - alert: MailraftNodeDown
        expr: up{job="mailraft"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: The node is down, or Prometheus cannot reach its HTTP listener. A cluster of three nodes still accepts mail without one, but not without two.
          remedy: Start the node. If it does not start, its log names the reason, and the command that repairs lost or damaged data.
          runbook: docs/operate/alerts/node-down.md

      - alert: MailraftNotReady
        expr: mailraft_ready == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: The node has no majority, a nearly full, slow or hung disk, or a replica that is far behind. Clients get a temporary error and try again, unless the node only drains or has a slow disk.
          remedy: Ask the node for the reason with "curl http://NODE:8080/readyz" or "mailraft status". Do not restart it because of this alert.
          runbook: docs/operate/alerts/not-ready.md

      - alert: MailraftNodeSick
        expr: max by (member, cause) (mailraft_node_fault) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} is sick: {{ $labels.cause }}"
          description: The node cannot do a part of its work, or its storage has failed. While only a minority is sick, the other nodes do that work.
          remedy: "\"mailraft status\" shows what the node has observed, and the runbook has the remedy for each cause. A node that still runs takes its work back by itself."
          runbook: docs/operate/alerts/node-sick.md

      - alert: MailraftSettingsDiffer
        expr: max(mailraft_settings_unequal) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Settings that must be equal differ between the nodes
          description: Mail is treated differently, depending on the node that attempts it or leads its shard.
          remedy: "\"mailraft status\" names each key, the nodes and their values. Set the same value on all nodes, and restart those that you change, one at a time."
          runbook: docs/operate/alerts/settings-differ.md

      - alert: MailraftNoLeader
        expr: max by (group) (mailraft_raft_leading{group="control"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.group }} has no leader"
          description: Most nodes of the cluster are down or cannot reach each other, so no mail is accepted. Mail that was accepted before is safe.
          remedy: Start the missing nodes, and check the network between the Raft ports.
          runbook: docs/operate/alerts/no-leader.md

      - alert: MailraftShardOut
        expr: min(mailraft_queue_shards_out) > 0 and on () max(mailraft_raft_leading{group="control"}) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Shards without a majority: {{ $value }}"
          description: Most replicas of a shard are down, so its mail waits. Other shards, if there are any, accept and deliver mail.
          remedy: Run "mailraft status", and start the nodes that it names. If their disks are lost, run "mailraft shard recover SHARD".
          runbook: docs/operate/alerts/shard-out.md

      - alert: MailraftDiskNearlyFull
        expr: mailraft_disk_free_bytes < 2e9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of free disk space"
          description: Below queue.minFreeBytes, the node accepts no more mail. Delivery continues.
          remedy: Free disk space or enlarge the disk. "mailraft top" shows whether a backlog needs the space; queue.timeline limits the space for the history of messages.
          runbook: docs/operate/alerts/disk-nearly-full.md

      - alert: MailraftZoneUnserved
        expr: max(mailraft_zones_unserved) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} zones have no node that can send their mail"
          description: The nodes with the addresses of the zone's pool are down, or no node has these addresses. The mail waits and expires in the end.
          remedy: "\"mailraft status\" names the zones (UNSERVED). Start the nodes with their addresses, or change the pool with \"mailraft config apply\"."
          runbook: docs/operate/alerts/zone-unserved.md

      - alert: MailraftNextHopRefuses
        expr: max(mailraft_zones_refused) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "the next hops of {{ $value }} zones accept no mail"
          description: A fixed host refuses mail, or cannot be reached. The mail waits; refused mail can bounce after a day.
          remedy: "\"mailraft status\" shows the zone and the reply. Check that the host can be reached, and your account there; then run \"mailraft message retry\"."
          runbook: docs/operate/alerts/next-hop-refuses.md

      - alert: MailraftBacklogGrows
        expr: |
          max by (zone) (mailraft_queue_deliveries{state="queued"}) > 1000
            and max by (zone) (deriv(mailraft_queue_deliveries{state="queued"}[30m])) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "zone {{ $labels.zone }} has {{ $value }} queued deliveries, and their number grows"
          description: More mail arrives than the zone can send. A throttle, its connections or a slow receiver limits the zone.
          remedy: "\"mailraft top\" shows what the receivers wait for, and \"mailraft why ID\" explains a single message. Raise the limit, or move mail to another zone."
          runbook: docs/operate/alerts/backlog-grows.md

      - alert: MailraftMailDeferred
        expr: |
          sum by (zone) (rate(mailraft_delivery_outcomes_total{outcome="deferred"}[15m]))
            > sum by (zone) (rate(mailraft_delivery_outcomes_total{outcome="delivered"}[15m]))
            and sum by (zone) (rate(mailraft_delivery_outcomes_total{outcome="deferred"}[15m])) > 0.05
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "most attempts of zone {{ $labels.zone }} fail for now"
          description: Receivers refuse the mail temporarily, or do not answer. The mail is retried, and it expires if this lasts for days.
          remedy: "\"mailraft top\" lists the receivers with the most refusals and their replies; \"mailraft trace RECEIVER\" shows the conversation."
          runbook: docs/operate/alerts/mail-deferred.md

      - alert: MailraftBounceRateHigh
        expr: |
          sum by (zone) (rate(mailraft_delivery_outcomes_total{outcome="bounced"}[1h]))
            / sum by (zone) (rate(mailraft_delivery_outcomes_total{outcome=~"delivered|bounced"}[1h])) > 0.1
            and sum by (zone) (rate(mailraft_delivery_outcomes_total{outcome="bounced"}[1h])) > 0.01
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the mail of zone {{ $labels.zone }} bounces"
          description: Receivers block senders whose mail often bounces. Usually a list of recipients is old, or a receiver rejects all mail of this cluster.
          remedy: The metric mailraft_delivery_refusals_total shows the categories. For recipient_unknown, stop the campaign and clean its list; for others, read the replies in "mailraft top".
          runbook: docs/operate/alerts/bounce-rate-high.md

      - alert: MailraftHarmfulSender
        expr: max by (when, action) (mailraft_harmful_senders) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} accounts exceed the rule for {{ $labels.when }}; action: {{ $labels.action }}"
          description: An account has a bad list, causes complaints, or sends far more than usual, perhaps with a stolen password. Receivers judge all mail of the same addresses by it.
          remedy: "\"mailraft status\" names the account and its figures. Stop its mail with \"mailraft suspend --account NAME\", or run \"mailraft action dismiss\"."
          runbook: docs/operate/alerts/harmful-sender.md

      - alert: MailraftComplaintRateHigh
        expr: |
          sum(increase(mailraft_reports_total{kind="complaint", result!="unassigned"}[1d]))
            / sum(increase(mailraft_delivery_outcomes_total{outcome="delivered"}[1d])) > 0.001
            and sum(increase(mailraft_reports_total{kind="complaint", result!="unassigned"}[1d])) >= 10
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the delivered mail causes a complaint"
          description: Recipients mark mail of this cluster as spam. Large receivers expect less than 0.1 %, and filter or refuse mail from 0.3 % on.
          remedy: "\"mailraft stats --by account --since 1d\" and \"--by tag\" show whose mail it is. Stop the campaign."
          runbook: docs/operate/alerts/complaint-rate-high.md

      - alert: MailraftReportsUnassigned
        expr: |
          sum by (kind) (increase(mailraft_reports_total{kind!="other", result="unassigned"}[1d]))
            / sum by (kind) (increase(mailraft_reports_total[1d])) > 0.2
            and sum by (kind) (increase(mailraft_reports_total{result="unassigned"}[1d])) >= 10
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the {{ $labels.kind }} reports belong to no known delivery"
          description: These reports suppress nobody and count for no account, so the statistics look better than they are.
          remedy: Read the reports in the mailbox of the postmaster. If they concern old mail, raise queue.timeline.keep and queue.timeline.maxBytes.
          runbook: docs/operate/alerts/reports-unassigned.md

      - alert: MailraftSourceBlocklisted
        expr: sum by (zone) (increase(mailraft_delivery_blocklistings_total[1h])) > 0
        labels: { severity: warning }
        annotations:
          summary: "a receiver has blocklisted an address of zone {{ $labels.zone }}"
          description: The address is not used for this receiver for some hours. Other addresses of the pool take over; without one, the mail waits.
          remedy: "\"mailraft status\" shows address, receiver and reply. Follow the link in the reply to have the address removed, and find out which mail has caused it."
          runbook: docs/operate/alerts/source-blocklisted.md

      - alert: MailraftDomainCheckFailed
        expr: max(mailraft_domain_checks_failed) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} sender domains fail the checks of large receivers"
          description: SPF, DKIM, DMARC or reverse DNS does not fit, so receivers put the mail into spam folders or reject it.
          remedy: "\"mailraft top\" names the domains. \"mailraft domain check DOMAIN\" shows the DNS records to publish."
          runbook: docs/operate/alerts/domain-check-failed.md

      - alert: MailraftWebhookDelayed
        expr: max by (webhook) (mailraft_webhook_lag_seconds) > 900
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "webhook {{ $labels.webhook }} is {{ $value | humanizeDuration }} behind"
          description: The application does not accept events, or not fast enough. Events are kept and sent later.
          remedy: "\"mailraft webhook list\" shows the last error. After a correction, \"mailraft webhook retry NAME\" sends at once."
          runbook: docs/operate/alerts/webhook-delayed.md

      - alert: MailraftHookFailing
        expr: sum by (hook) (rate(mailraft_hook_calls_seconds_count{result!="success"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "hook {{ $labels.hook }} fails"
          description: Clients get a temporary error, or mail passes without this check, as "onError" in the cluster document says.
          remedy: The log of the nodes has the error. Check the program, like rspamd or a milter, on the machine of the node.
          runbook: docs/operate/alerts/hook-failing.md

      - alert: MailraftPoisonMessage
        expr: max(mailraft_poison_deliveries) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} deliveries are held as poison"
          description: Nodes have crashed or stalled four times while they worked on the same message. Other mail is delivered.
          remedy: Run "mailraft why" for the held messages, correct the cause, and release or cancel them.
          runbook: docs/operate/alerts/poison-message.md

      - alert: MailraftGroupStalled
        expr: mailraft_raft_stall_seconds > 10
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has waited {{ $value | humanizeDuration }} for {{ $labels.group }}"
          description: The node cannot store mail in this group, or its replica is behind the leader. New connections have not helped.
          remedy: "\"mailraft status\" shows the cause. Check the disk of the node, and the network between the nodes."
          runbook: docs/operate/alerts/group-stalled.md

      - alert: MailraftCommitsSlow
        expr: histogram_quantile(0.99, sum by (group, le) (rate(mailraft_raft_commit_seconds_bucket[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "commits of {{ $labels.group }} take {{ $value | humanizeDuration }}"
          description: Clients wait for the commit of their message. The leader or a majority of the nodes has a slow disk, or the network between them is slow.
          remedy: Check the latency of the disks under the data directories, which need fast fsyncs (docs/operate/high-availability.md).
          runbook: docs/operate/alerts/commits-slow.md

      - alert: MailraftCertificateExpires
        expr: max by (severity) (mailraft_problems{kind="certificate", severity!="info"}) > 0
        for: 5m
        labels: { severity: "{{ $labels.severity }}" }
        annotations:
          summary: A certificate expires soon, or is not valid
          description: Its renewal is overdue. With the severity critical, clients, other nodes or a relay host refuse it now.
          remedy: "\"mailraft status\" names the certificate and its date. Renew it; the nodes load it without a restart."
          runbook: docs/operate/alerts/certificate-expires.md

      - alert: MailraftCredentialExpires
        expr: max by (severity) (mailraft_problems{kind="credential", severity!="info"}) > 0
        for: 5m
        labels: { severity: "{{ $labels.severity }}" }
        annotations:
          summary: A key, token or secret expires soon, or no longer works
          description: An application cannot log in after the end of its API key, or a provider refuses the OAuth login of a zone or of the console.
          remedy: "\"mailraft status\" names the credential and the command that replaces it."
          runbook: docs/operate/alerts/credential-expires.md

      - alert: MailraftFileUnusable
        expr: max by (severity) (mailraft_problems{kind="file", severity!="info"}) > 0
        for: 5m
        labels: { severity: "{{ $labels.severity }}" }
        annotations:
          summary: A node cannot load or write a file
          description: The previous content of a file stays in use, but the next restart can fail. With the severity critical, a plugin or script does not run.
          remedy: "\"mailraft status\" names the node, the file and the error. Correct the file or its permissions; the node tries again by itself."
          runbook: docs/operate/alerts/file-unusable.md

      - alert: MailraftDnsRecordMissing
        expr: max by (severity) (mailraft_problems{kind="dns-record", severity!="info"}) > 0
        for: 1h
        labels: { severity: "{{ $labels.severity }}" }
        annotations:
          summary: A DNS record of a sender domain is missing
          description: A DKIM record or the records of a return path have vanished, or were not published for a day. Receivers put such mail into spam folders or reject it.
          remedy: "\"mailraft status\" names the record. Publish it, and run \"mailraft domain check DOMAIN\"."
          runbook: docs/operate/alerts/dns-record-missing.md

      - alert: MailraftBackupOverdue
        expr: max by (severity) (mailraft_problems{kind="backup", severity!="info"}) > 0
        for: 1h
        labels: { severity: "{{ $labels.severity }}" }
        annotations:
          summary: A backup is overdue
          description: Backups were made regularly, and have stopped.
          remedy: "\"mailraft status\" shows the time of the last one. Run \"mailraft backup DIRECTORY\", and repair the job that runs it."
          runbook: docs/operate/alerts/backup-overdue.md
