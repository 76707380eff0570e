# Each alert is named after its heading in docs/runbook.md. For links, set runbook_url in prometheus.yml.
groups:
  - name: etcd-appliance
    rules:
      - alert: NoLeader
        expr: |
          max by (cluster) (etcd_server_has_leader{job="etcd"}) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "etcd {{ $labels.cluster }}: no member has a leader, so reads and writes fail"
          runbook: "In the folder of your CDK app, run: npx etcd-appliance runbook no-leader"
          runbook_url: "{{ with $externalLabels.runbook_url }}{{ . }}#no-leader{{ end }}"
      - alert: QuorumAtRisk
        expr: |
          sum by (cluster) (etcd_server_has_leader{job="etcd"}) <= floor(count by (cluster) (up{job="etcd"}) / 2) + 1
          and count by (cluster) (up{job="etcd"}) > 1
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "etcd {{ $labels.cluster }}: if another member fails, the quorum is lost"
          runbook: "In the folder of your CDK app, run: npx etcd-appliance runbook quorum-at-risk"
          runbook_url: "{{ with $externalLabels.runbook_url }}{{ . }}#quorum-at-risk{{ end }}"
      - alert: MemberNotHealthy
        expr: |
          up{job="etcd"} == 0 or etcd_server_has_leader{job="etcd"} == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "etcd {{ $labels.cluster }}: {{ $labels.instance }} does not answer, or has no leader"
          runbook: "In the folder of your CDK app, run: npx etcd-appliance runbook member-not-healthy"
          runbook_url: "{{ with $externalLabels.runbook_url }}{{ . }}#member-not-healthy{{ end }}"
      - alert: MemberCrashLooping
        expr: |
          changes(process_start_time_seconds{job="etcd"}[10m]) > 5
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "etcd {{ $labels.cluster }}: etcd on {{ $labels.instance }} restarts repeatedly"
          runbook: "In the folder of your CDK app, run: npx etcd-appliance runbook member-crash-looping"
          runbook_url: "{{ with $externalLabels.runbook_url }}{{ . }}#member-crash-looping{{ end }}"
      - alert: NoSpace
        expr: |
          etcd_mvcc_db_total_size_in_bytes{job="etcd"} / etcd_server_quota_backend_bytes{job="etcd"} >= 0.99
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "etcd {{ $labels.cluster }}: the database of {{ $labels.instance }} has reached its quota, so writes fail"
          runbook: "In the folder of your CDK app, run: npx etcd-appliance runbook no-space"
          runbook_url: "{{ with $externalLabels.runbook_url }}{{ . }}#no-space{{ end }}"
      - alert: DatabaseNearQuota
        expr: |
          etcd_mvcc_db_total_size_in_bytes{job="etcd"} / etcd_server_quota_backend_bytes{job="etcd"} > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "etcd {{ $labels.cluster }}: the database of {{ $labels.instance }} uses more than 80 % of its quota"
          runbook: "In the folder of your CDK app, run: npx etcd-appliance runbook database-near-quota"
          runbook_url: "{{ with $externalLabels.runbook_url }}{{ . }}#database-near-quota{{ end }}"
      - alert: SlowDisk
        expr: |
          histogram_quantile(0.99, sum by (cluster, instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd"}[5m]))) > 0.1
          or histogram_quantile(0.99, sum by (cluster, instance, le) (rate(etcd_disk_backend_commit_duration_seconds_bucket{job="etcd"}[5m]))) > 0.25
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "etcd {{ $labels.cluster }}: the disk of {{ $labels.instance }} is slow"
          runbook: "In the folder of your CDK app, run: npx etcd-appliance runbook slow-disk"
          runbook_url: "{{ with $externalLabels.runbook_url }}{{ . }}#slow-disk{{ end }}"
      - alert: SlowNetwork
        expr: |
          histogram_quantile(0.99, sum by (cluster, instance, le) (rate(etcd_network_peer_round_trip_time_seconds_bucket{job="etcd"}[5m]))) > 0.4
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "etcd {{ $labels.cluster }}: round trips from {{ $labels.instance }} take more than 400 ms"
          runbook: "In the folder of your CDK app, run: npx etcd-appliance runbook slow-network"
          runbook_url: "{{ with $externalLabels.runbook_url }}{{ . }}#slow-network{{ end }}"
      # In an idle cluster, a single request would be 1 %, so ten in a minute are needed too.
      - alert: FailedRequests
        expr: |
          (sum by (cluster) (rate(grpc_server_handled_total{job="etcd", grpc_type="unary", grpc_service=~"etcdserverpb.(KV|Lease)", grpc_code=~"Unavailable|DeadlineExceeded|ResourceExhausted|Internal|DataLoss|Unknown|Canceled"}[2m])) >= 10 / 60)
          / sum by (cluster) (rate(grpc_server_handled_total{job="etcd", grpc_type="unary", grpc_service=~"etcdserverpb.(KV|Lease)"}[2m])) >= 0.01
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "etcd {{ $labels.cluster }}: at least 1 % of the requests fail"
          runbook: "In the folder of your CDK app, run: npx etcd-appliance runbook failed-requests"
          runbook_url: "{{ with $externalLabels.runbook_url }}{{ . }}#failed-requests{{ end }}"
      # A longer range would join the single failures of successive restarts. It needs a scrape_interval of at most 30s.
      - alert: FailedProposals
        expr: |
          sum by (cluster) (rate(etcd_server_proposals_failed_total{job="etcd"}[1m])) >= 5 / 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "etcd {{ $labels.cluster }}: writes are not committed"
          runbook: "In the folder of your CDK app, run: npx etcd-appliance runbook failed-proposals"
          runbook_url: "{{ with $externalLabels.runbook_url }}{{ . }}#failed-proposals{{ end }}"
      # Each restart of a member explains one change, so that an upgrade raises no alert.
      - alert: FrequentElections
        expr: |
          max by (cluster) (increase(etcd_server_leader_changes_seen_total{job="etcd"}[15m]))
          - sum by (cluster) (changes(process_start_time_seconds{job="etcd"}[15m])) >= 4
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "etcd {{ $labels.cluster }}: the leader has changed at least 4 times in 15 minutes"
          runbook: "In the folder of your CDK app, run: npx etcd-appliance runbook frequent-elections"
          runbook_url: "{{ with $externalLabels.runbook_url }}{{ . }}#frequent-elections{{ end }}"
      # The first metric needs the flag metrics=extensive, and the second etcd 3.7.
      - alert: SlowRequests
        expr: |
          histogram_quantile(0.99, sum by (cluster, instance, le) (rate(grpc_server_handling_seconds_bucket{job="etcd", grpc_type="unary", grpc_service=~"etcdserverpb.(KV|Lease)"}[2m]))) > 0.5
          or histogram_quantile(0.99, sum by (cluster, instance, le) (rate(etcd_server_request_duration_seconds_bucket{job="etcd"}[2m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "etcd {{ $labels.cluster }}: requests to {{ $labels.instance }} take more than 500 ms"
          runbook: "In the folder of your CDK app, run: npx etcd-appliance runbook slow-requests"
          runbook_url: "{{ with $externalLabels.runbook_url }}{{ . }}#slow-requests{{ end }}"
      - alert: VersionSkew
        expr: |
          count by (cluster) (count by (cluster, server_version) (etcd_server_version{job="etcd"})) > 1
        for: 2h
        labels:
          severity: warning
        annotations:
          summary: "etcd {{ $labels.cluster }}: members have run different versions for two hours"
          runbook: "In the folder of your CDK app, run: npx etcd-appliance runbook version-skew"
          runbook_url: "{{ with $externalLabels.runbook_url }}{{ . }}#version-skew{{ end }}"
      # With several clusters, add a rule for each: absent(up{job="etcd", cluster="NAME"}).
      - alert: MetricsMissing
        expr: |
          absent(up{job="etcd"})
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "etcd: Prometheus finds no member"
          runbook: "In the folder of your CDK app, run: npx etcd-appliance runbook metrics-missing"
          runbook_url: "{{ with $externalLabels.runbook_url }}{{ . }}#metrics-missing{{ end }}"
