# Scrapes all etcd clusters of one region. Prometheus needs the permissions ec2:DescribeInstances and
# ec2:DescribeAvailabilityZones. DNS would not do: it omits the members that are not healthy.
global:
  scrape_interval: 15s
  # Address of your copy of the runbook, as in the setting runbookUrl. Each alert then links to its heading.
  # external_labels:
  #   runbook_url: https://git.example.org/etcd/runbook.md
rule_files:
  - alerts.yml
scrape_configs:
  - job_name: etcd
    ec2_sd_configs:
      - region: eu-west-1
        port: 9379
        filters:
          - name: tag-key
            values: ["etcd-appliance:cluster"]
          - name: instance-state-name
            values: [running]
    relabel_configs:
      - source_labels: [__meta_ec2_tag_etcd_appliance_cluster]
        target_label: cluster
      - source_labels: [__meta_ec2_instance_id]
        target_label: instance
