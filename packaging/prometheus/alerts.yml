# Alert rules for the metrics of Folkmoot: in prometheus.yml, name this file under rule_files.
#
# Each node reports the whole cluster as it sees it. `max` over the nodes therefore counts nothing twice.
# The target labels `cluster`, `namespace` and `job` tell one cluster from another.
# `changes(…[15m]) >= 5` finds trouble that is too short for `for`, but has begun three times.
groups:
  - name: folkmoot
    rules:
      # If a target has its own label `service`, as with the Prometheus Operator, Folkmoot's is `exported_service`.
      - record: service_status:folkmoot_service_instances:max
        expr: >
          max by (cluster, namespace, job, service, status) (
            label_replace(
              max without (service) (folkmoot_service_instances{exported_service!=""}),
              "service", "$1", "exported_service", "(.*)"
            )
            or folkmoot_service_instances{exported_service=""}
          )

      - record: service:folkmoot_service_instances:usable
        expr: >
          max by (cluster, namespace, job, service) (
            label_replace(
              sum without (status, service) (folkmoot_service_instances{exported_service!="",status=~"passing|warning"}),
              "service", "$1", "exported_service", "(.*)"
            )
            or sum without (status) (folkmoot_service_instances{exported_service="",status=~"passing|warning"})
          )

      # A service has no series once its last instance has stopped. It then counts as down for a day.
      - record: service:folkmoot_service_instances:down
        expr: >
          (service:folkmoot_service_instances:usable or 0 * max_over_time(service:folkmoot_service_instances:usable[1d]))
          == bool 0

      - record: cluster:folkmoot_members:live
        expr: >
          max by (cluster, namespace, job) (sum without (status) (folkmoot_members{status=~"alive|suspect|leaving"}))

      - record: cluster:folkmoot_members:recently_failed
        expr: max by (cluster, namespace, job) (folkmoot_members_recently_failed)

      # The size of a cluster before a failure. The rule keeps its own last value until the cluster has had that size
      # again for 5 minutes, or lists no failed member, and for a day at most. `unless` bridges a gap in the scrapes.
      - record: cluster:folkmoot_members:before_failure
        expr: >
          (
            (
              cluster:folkmoot_members:before_failure
              or max_over_time(cluster:folkmoot_members:before_failure[1h]) unless cluster:folkmoot_members:live offset 1m
            ) > min_over_time(cluster:folkmoot_members:live[5m])
              <= max_over_time(cluster:folkmoot_members:live[1d])
            or min_over_time(cluster:folkmoot_members:live[10m] offset 1m) > cluster:folkmoot_members:live
              and cluster:folkmoot_members:recently_failed > min_over_time(cluster:folkmoot_members:recently_failed[2m])
          )
          and on (cluster, namespace, job) folkmoot_members{status="failed"} > 0

      # Failed members that nothing has replaced. The second part covers a cluster whose size was changing anyway.
      - record: cluster:folkmoot_members:missing
        expr: >
          cluster:folkmoot_members:before_failure - cluster:folkmoot_members:live > 0
          or cluster:folkmoot_members:recently_failed > 0
            and cluster:folkmoot_members:live < max_over_time(cluster:folkmoot_members:live[15m])

      - record: service:folkmoot_service_instances:long_gone
        expr: >
          max by (cluster, namespace, job, service) (
            label_replace(folkmoot_service_instances_long_gone, "service", "$1", "exported_service", "(.+)")
          )

      # Likewise the size of a service before a failure, which lies ten minutes back when an instance becomes long gone.
      - record: service:folkmoot_service_instances:before_failure
        expr: >
          (
            (
              service:folkmoot_service_instances:before_failure
              or max_over_time(service:folkmoot_service_instances:before_failure[1h])
                unless service:folkmoot_service_instances:usable offset 1m
            ) > min_over_time(service:folkmoot_service_instances:usable[5m])
              <= max_over_time(service:folkmoot_service_instances:usable[1d])
            or floor(quantile_over_time(0.25, service:folkmoot_service_instances:usable[10m] offset 11m))
              > max_over_time(service:folkmoot_service_instances:usable[1m])
              and service:folkmoot_service_instances:long_gone > min_over_time(service:folkmoot_service_instances:long_gone[2m])
          )
          and service:folkmoot_service_instances:long_gone > 0

      # Critical instances, without those of members that are long gone and have been replaced.
      - record: service:folkmoot_service_instances:critical
        expr: >
          max without (status) (service_status:folkmoot_service_instances:max{status="critical"})
            and service:folkmoot_service_instances:usable < service:folkmoot_service_instances:before_failure
          or max by (cluster, namespace, job, service) (
            label_replace(
              folkmoot_service_instances{status="critical"} - ignoring (status) folkmoot_service_instances_long_gone
                or ignoring (status) folkmoot_service_instances{status="critical"},
              "service", "$1", "exported_service", "(.+)"
            )
          )

      - alert: FolkmootServiceDown
        expr: >
          service:folkmoot_service_instances:down == 1
          or changes(service:folkmoot_service_instances:down[15m]) >= 5
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: No instance of the service {{ $labels.service }} can be used, now or again and again.

      # A new instance is critical until it has started, so a rolling deploy delays this alert by up to an hour.
      - alert: FolkmootServiceInstanceCritical
        expr: >
          max by (cluster, namespace, job, service) (
            (
              service:folkmoot_service_instances:critical > 0
              or changes(service:folkmoot_service_instances:critical[15m]) >= 5
            )
            unless on (cluster, namespace, job, service)
              changes(service_status:folkmoot_service_instances:max{status="maintenance"}[10m]) > 0
            unless on (cluster, namespace, job) changes(folkmoot_members{status="left"}[10m]) > 0
            or min_over_time(service:folkmoot_service_instances:critical[50m]) > 0
              and service:folkmoot_service_instances:critical offset 50m
              and service:folkmoot_service_instances:critical
          )
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Instances of the service {{ $labels.service }} are critical, now or again and again.

      # A rolling restart lets each member fail once. The last part finds members that return under new names.
      - alert: FolkmootMembersFailed
        expr: >
          cluster:folkmoot_members:missing
          or max by (cluster, namespace, job) (folkmoot_members_flapping) > 0
          or max by (cluster, namespace, job) (
              changes(folkmoot_members{status="failed"}[15m]) >= 5 and delta(folkmoot_members{status="failed"}[15m]) >= 5
            )
            and max_over_time(cluster:folkmoot_members:recently_failed[15m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Members have failed and are not replaced, or fail again and again: folkmoot members -status=failed, folkmoot why NAME.'

      # The scraped nodes that have run for 3 minutes. Several processes can share a node, so each name counts once.
      - record: cluster:folkmoot_node_info:scraped
        expr: >
          count by (cluster, namespace, job) (
            max by (cluster, namespace, job, node, exported_node) (
              folkmoot_node_info offset 3m
              and on (cluster, namespace, job, instance) min_over_time(folkmoot_members{status="alive"}[3m]) > 0
            )
          )

      # Nodes are scraped at different moments, so their counts differ during a deploy. The first part therefore asks
      # for a gap that has lasted, among nodes that are not new. The second part finds short, frequent partitions:
      # the count of failed members rises and falls. That count itself differs between old and young nodes.
      # The third part finds a cut into equal halves: far more nodes run than any of them sees. A few may have left.
      - alert: FolkmootNodesDisagree
        expr: >
          max by (cluster, namespace, job) (
            min_over_time(folkmoot_members{status="alive"}[3m]) and folkmoot_members and folkmoot_members offset 3m
          )
          - min by (cluster, namespace, job) (
            max_over_time(folkmoot_members{status="alive"}[3m]) and folkmoot_members and folkmoot_members offset 3m
          ) > 0
          or
          max by (cluster, namespace, job) (
            avg_over_time(folkmoot_members{status="alive"}[15m]) and folkmoot_members and folkmoot_members offset 15m
          )
          - min by (cluster, namespace, job) (
            avg_over_time(folkmoot_members{status="alive"}[15m]) and folkmoot_members and folkmoot_members offset 15m
              and ignoring (status) changes(folkmoot_members{status="failed"}[15m]) - 3
                >= resets(folkmoot_members{status="failed"}[15m])
              and ignoring (status) resets(folkmoot_members{status="failed"}[15m]) >= 2
          ) > 0.25
          or
          cluster:folkmoot_node_info:scraped
          > 1.5 * max by (cluster, namespace, job) (max_over_time(folkmoot_members{status="alive"}[3m]))
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Some running nodes do not see each other. Is the network partitioned?

      - alert: FolkmootProbesFail
        expr: >
          rate(folkmoot_probes_failed_total[5m]) / rate(folkmoot_probes_total[5m]) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value | humanizePercentage }} of the probes by {{ $labels.instance }} get no answer.'

      # A node that has ended in a running process is not ready, and counts no member, not even itself.
      # Through OpenTelemetry, its gauges do not vanish, but become 0.
      - alert: FolkmootNodeUnhealthy
        expr: >
          min_over_time(folkmoot_health_score[5m]) > 0 or changes(folkmoot_health_score[15m]) >= 5
          or folkmoot_ready == 0 unless ignoring (status) folkmoot_members > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} answers late, loses packets, or its node has ended: folkmoot doctor.'

      - alert: FolkmootEngineRestarted
        expr: increase(folkmoot_engine_restarts_total[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: The protocol's thread of {{ $labels.instance }} was lost and started again. Its log says why.

      - alert: FolkmootReloadFailed
        expr: folkmoot_reload_failed == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has not applied its configuration, and may fail at its next start: folkmoot doctor.'

      # A node with a wrong key opens connections. Packets alone come from another cluster that once had this address.
      - alert: FolkmootWrongKey
        expr: >
          (
            rate(folkmoot_messages_dropped_total{reason=~"undecryptable|not-encrypted"}[5m]) > 0
            or rate(folkmoot_messages_dropped_total{reason=~"undecryptable|not-encrypted"}[15m]) > 0
              and changes(folkmoot_messages_dropped_total[1h]) >= 3
          )
          unless ignoring (reason) rate(folkmoot_wrong_key_connections_total[15m]) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} gets messages that are not encrypted with a key of its own.'

      # A freeze ends by itself, after a minute at most by default. So this rule cannot wait for it to last.
      - alert: FolkmootRegistryFrozen
        expr: max by (cluster, namespace, job) (max_over_time(folkmoot_registry_frozen[5m])) > 0
        labels:
          severity: warning
        annotations:
          summary: A registry has frozen, because too many members failed at once, or because its process was paused.

      # A block is one sample however long it lasts, so a quantile would miss the long and rare ones. This rule fires
      # for a fifth of the time spent blocked, for three blocks above half a second, and for one above five seconds.
      - alert: FolkmootEventLoopBlocked
        expr: >
          rate(folkmoot_event_loop_lag_seconds_sum[5m]) > 0.2
          or increase(folkmoot_event_loop_lag_seconds_count[15m])
            - ignoring (le) increase(folkmoot_event_loop_lag_seconds_bucket{le="0.5"}[15m]) > 2.5
          or increase(folkmoot_event_loop_lag_seconds_count[15m])
            - ignoring (le) increase(folkmoot_event_loop_lag_seconds_bucket{le=~"5|5.0"}[15m]) > 0.5
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The main thread of {{ $labels.instance }} is blocked often, or was blocked for long.
