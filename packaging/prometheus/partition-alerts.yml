# Alert rules for services with partitions: in prometheus.yml, name this file under rule_files.
groups:
  - name: folkmoot-partitions
    rules:
      # Each node reports the whole cluster. `min` ignores a node that is starting, and has not heard of all holders yet.
      # The target labels `cluster`, `namespace` and `job` tell one cluster from another.
      - record: service_condition:folkmoot_partitions:min
        expr: min by (cluster, namespace, job, partitioned_service, condition) (folkmoot_partitions)

      # `changes` finds outages that are too short for `for`, but have begun three times.
      - alert: FolkmootPartitionsWithoutHolder
        expr: >
          service_condition:folkmoot_partitions:min{condition="no-holder"} > 0
          or changes(service_condition:folkmoot_partitions:min{condition="no-holder"}[15m]) >= 5
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Partitions have no holder: folkmoot partitions {{ $labels.partitioned_service }}.'

      # In a rolling deploy, some partitions nearly always lack a copy, but their number keeps falling back.
      - alert: FolkmootPartitionsUnderReplicated
        expr: >
          service_condition:folkmoot_partitions:min{condition="under-replicated"} > 0
          and resets(service_condition:folkmoot_partitions:min{condition="under-replicated"}[10m]) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Partitions lack copies, and get none: folkmoot partitions {{ $labels.partitioned_service }}.'

      - alert: FolkmootPartitionsStuck
        expr: service_condition:folkmoot_partitions:min{condition="stuck"} > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Partitions cannot be copied: folkmoot partitions {{ $labels.partitioned_service }}.'
