# Tests of alerts.yml: promtool test rules alerts-test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster raises no alert
    interval: 1m
    input_series:
      - { series: 'up{job="mailraft", instance="n1"}', values: '1x90' }
      - { series: 'mailraft_ready{instance="n1"}', values: '1x90' }
      - { series: 'mailraft_node_fault{instance="n1", member="n1", cause="disk-full"}', values: '0x90' }
      - { series: 'mailraft_settings_unequal{instance="n1"}', values: '0x20 1x15 0x55' }
      - { series: 'mailraft_raft_leading{group="shard-0", instance="n1"}', values: '1x90' }
      - { series: 'mailraft_raft_leading{group="shard-0", instance="n2"}', values: '0x90' }
      - { series: 'mailraft_disk_free_bytes{instance="n1"}', values: '50000000000x90' }
      - { series: 'mailraft_zones_unserved{instance="n1"}', values: '0x90' }
      - { series: 'mailraft_zones_refused{instance="n1"}', values: '0x90' }
      - { series: 'mailraft_problems{instance="n1", kind="file", severity="warning"}', values: '0x30 1x2 0x57' }
      - { series: 'mailraft_problems{instance="n1", kind="backup", severity="info"}', values: '1x90' }
      - { series: 'mailraft_problems{instance="n1", kind="dns-record", severity="info"}', values: '1x90' }
      - { series: 'mailraft_queue_deliveries{zone="bulk", state="queued"}', values: '5000-10x90' }
      - { series: 'mailraft_delivery_outcomes_total{zone="bulk", outcome="delivered"}', values: '0+600x90' }
      - { series: 'mailraft_delivery_outcomes_total{zone="bulk", outcome="deferred"}', values: '0+30x90' }
      - { series: 'mailraft_delivery_outcomes_total{zone="bulk", outcome="bounced"}', values: '0+6x90' }
      - { series: 'mailraft_delivery_blocklistings_total{zone="bulk"}', values: '3x90' }
      - { series: 'mailraft_harmful_senders{instance="n1", when="volume", action="alert"}', values: '0x90' }
      - { series: 'mailraft_reports_total{kind="complaint", result="trusted"}', values: '0+0.3x90' }
      - { series: 'mailraft_reports_total{kind="complaint", result="unassigned"}', values: '0+0.1x90' }
      - { series: 'mailraft_reports_total{kind="bounce", result="untrusted"}', values: '0+10x90' }
      - { series: 'mailraft_reports_total{kind="bounce", result="unassigned"}', values: '0+1x90' }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 34m, exp_samples: [] }
      - { expr: 'ALERTS', eval_time: 80m, exp_samples: [] }

  - name: two of three nodes are down
    interval: 1m
    input_series:
      - { series: 'up{job="mailraft", instance="n1"}', values: '1x20' }
      - { series: 'up{job="mailraft", instance="n2"}', values: '0x20' }
      - { series: 'mailraft_ready{instance="n1"}', values: '0x20' }
      - { series: 'mailraft_raft_leading{group="control", instance="n1"}', values: '0x20' }
      - { series: 'mailraft_queue_shards_out{instance="n1"}', values: '1x20' }
    promql_expr_test:
      - expr: 'sum by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="MailraftNodeDown"}', value: 1 }
          - { labels: '{alertname="MailraftNoLeader"}', value: 1 }
          - { labels: '{alertname="MailraftNotReady"}', value: 1 }

  - name: one shard has no majority for ten minutes
    interval: 1m
    input_series:
      - { series: 'mailraft_raft_leading{group="control", instance="n1"}', values: '1x20' }
      - { series: 'mailraft_raft_leading{group="shard-0", instance="n1"}', values: '0x10 1x10' }
      - { series: 'mailraft_queue_shards_out{instance="n1"}', values: '1x10 0x10' }
    promql_expr_test:
      - expr: 'sum by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="MailraftShardOut"}', value: 1 }
      - { expr: 'ALERTS', eval_time: 15m, exp_samples: [] }

  - name: a node is sick for ten minutes, and only the others answer scrapes
    interval: 1m
    input_series:
      - { series: 'mailraft_node_fault{instance="n1", member="n1", cause="disk-hung"}', values: '0x20' }
      - { series: 'mailraft_node_fault{instance="n1", member="n2", cause="disk-hung"}', values: '1x10 0x10' }
      - { series: 'mailraft_node_fault{instance="n3", member="n2", cause="disk-hung"}', values: '1x10 0x10' }
    promql_expr_test:
      - expr: 'sum by (alertname, member, cause) (ALERTS{alertstate="firing"})'
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="MailraftNodeSick", member="n2", cause="disk-hung"}', value: 1 }
      - { expr: 'ALERTS', eval_time: 15m, exp_samples: [] }

  - name: a setting was changed on only one node
    interval: 1m
    input_series:
      - { series: 'mailraft_settings_unequal{instance="n1"}', values: '1x60' }
      - { series: 'mailraft_settings_unequal{instance="n2"}', values: '1x60' }
    promql_expr_test:
      - expr: 'sum by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="MailraftSettingsDiffer"}', value: 1 }

  - name: a poison message is held, and released after half an hour
    interval: 1m
    input_series:
      - { series: 'mailraft_poison_deliveries{instance="n1"}', values: '0x5 30x30 0x30' }
      - { series: 'mailraft_poison_deliveries{instance="n2"}', values: '0x5 30x30 0x30' }
    promql_expr_test:
      - expr: 'sum by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="MailraftPoisonMessage"}', value: 1 }
      - { expr: 'ALERTS', eval_time: 50m, exp_samples: [] }

  - name: receivers refuse the mail of a zone
    interval: 1m
    input_series:
      - { series: 'mailraft_queue_deliveries{zone="bulk", state="queued"}', values: '2000+50x90' }
      - { series: 'mailraft_delivery_outcomes_total{zone="bulk", outcome="delivered"}', values: '0+60x90' }
      - { series: 'mailraft_delivery_outcomes_total{zone="bulk", outcome="deferred"}', values: '0+600x90' }
      - { series: 'mailraft_delivery_outcomes_total{zone="bulk", outcome="bounced"}', values: '0+60x90' }
      - { series: 'mailraft_delivery_blocklistings_total{zone="bulk"}', values: '0x30 1x60' }
    promql_expr_test:
      - expr: 'sum by (alertname) (ALERTS{alertstate="firing", zone="bulk"})'
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="MailraftBacklogGrows"}', value: 1 }
          - { labels: '{alertname="MailraftBounceRateHigh"}', value: 1 }
          - { labels: '{alertname="MailraftMailDeferred"}', value: 1 }
          - { labels: '{alertname="MailraftSourceBlocklisted"}', value: 1 }

  - name: an account harms the pool, recipients complain, and reports cannot be assigned
    interval: 1m
    input_series:
      - { series: 'mailraft_harmful_senders{instance="n1", when="complaints", action="suspend"}', values: '0x10 1x80' }
      - { series: 'mailraft_harmful_senders{instance="n2", when="complaints", action="suspend"}', values: '0x10 1x80' }
      - { series: 'mailraft_delivery_outcomes_total{zone="bulk", outcome="delivered"}', values: '0+600x90' }
      - { series: 'mailraft_reports_total{kind="complaint", result="untrusted"}', values: '0+1x90' }
      - { series: 'mailraft_reports_total{kind="complaint", result="unassigned"}', values: '0+1x90' }
      - { series: 'mailraft_reports_total{kind="other", result="unassigned"}', values: '0+1x90' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="MailraftComplaintRateHigh"}', value: 1 }
          - { labels: '{alertname="MailraftHarmfulSender"}', value: 1 }
          - { labels: '{alertname="MailraftReportsUnassigned"}', value: 1 }

  - name: a disk, a replica, a pool, a domain, a webhook and a hook need attention
    interval: 1m
    input_series:
      - { series: 'mailraft_disk_free_bytes{instance="n1"}', values: '1000000000x90' }
      - { series: 'mailraft_zones_unserved{instance="n1"}', values: '1x90' }
      - { series: 'mailraft_zones_refused{instance="n1"}', values: '1x90' }
      - { series: 'mailraft_domain_checks_failed{instance="n1"}', values: '2x90' }
      - { series: 'mailraft_webhook_lag_seconds{webhook="shop"}', values: '3600x90' }
      - { series: 'mailraft_hook_calls_seconds_count{hook="spam", result="error"}', values: '0+1x90' }
      - { series: 'mailraft_raft_stall_seconds{group="shard-0", instance="n3"}', values: '5000x90' }
      - { series: 'mailraft_raft_commit_seconds_bucket{group="shard-0", le="1"}', values: '0x90' }
      - { series: 'mailraft_raft_commit_seconds_bucket{group="shard-0", le="5"}', values: '0+60x90' }
      - { series: 'mailraft_raft_commit_seconds_bucket{group="shard-0", le="+Inf"}', values: '0+60x90' }
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="MailraftCommitsSlow"}', value: 1 }
          - { labels: '{alertname="MailraftDiskNearlyFull"}', value: 1 }
          - { labels: '{alertname="MailraftDomainCheckFailed"}', value: 1 }
          - { labels: '{alertname="MailraftHookFailing"}', value: 1 }
          - { labels: '{alertname="MailraftGroupStalled"}', value: 1 }
          - { labels: '{alertname="MailraftWebhookDelayed"}', value: 1 }
          - { labels: '{alertname="MailraftZoneUnserved"}', value: 1 }
          - { labels: '{alertname="MailraftNextHopRefuses"}', value: 1 }

  - name: a certificate of one node first expires soon, and then has expired
    interval: 1m
    input_series:
      - { series: 'mailraft_problems{instance="n1", kind="certificate", severity="warning"}', values: '0x40' }
      - { series: 'mailraft_problems{instance="n2", kind="certificate", severity="warning"}', values: '1x19 0x20' }
      - { series: 'mailraft_problems{instance="n2", kind="certificate", severity="critical"}', values: '0x19 1x20' }
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="MailraftCertificateExpires", severity="warning"}', value: 1 }
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="MailraftCertificateExpires", severity="critical"}', value: 1 }

  - name: a token, a file, a DNS record and the backup have gone stale
    interval: 1m
    input_series:
      - { series: 'mailraft_problems{instance="n1", kind="credential", severity="critical"}', values: '1x90' }
      - { series: 'mailraft_problems{instance="n1", kind="file", severity="warning"}', values: '2x90' }
      - { series: 'mailraft_problems{instance="n1", kind="dns-record", severity="warning"}', values: '1x90' }
      - { series: 'mailraft_problems{instance="n1", kind="backup", severity="warning"}', values: '1x90' }
      - { series: 'mailraft_problems{instance="n2", kind="backup", severity="warning"}', values: '1x90' }
    promql_expr_test:
      - expr: 'count by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="MailraftCredentialExpires", severity="critical"}', value: 1 }
          - { labels: '{alertname="MailraftFileUnusable", severity="warning"}', value: 1 }
          - { labels: '{alertname="MailraftDnsRecordMissing", severity="warning"}', value: 1 }
          - { labels: '{alertname="MailraftBackupOverdue", severity="warning"}', value: 1 }
