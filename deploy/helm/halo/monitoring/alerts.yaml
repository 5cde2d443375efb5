# Prometheus rules for halo-server and halo-shadow. Load the file as it is, or let the chart render it.
#
# The groups `halos` and `hyperfleet` have the alert names that users of those systems know, and
# `halo` has Halo's own. Every rule keeps to this form, so that a template can adapt it:
#
# - An expression is one line that ends with ` > N` or ` < N`. Replace that last token to change
#   the threshold.
# - Every series selector begins with the matcher job=~".+". Replace each occurrence of that text
#   with the matchers of one installation, such as namespace="halo". Do so whenever one Prometheus
#   scrapes several installations. Alerts named HaloShadow... read the metrics of halo-shadow,
#   and all others those of halo-server.
# - Every rule has `for`, the label `severity`, and the annotations `summary` and `runbook_url`.
#   The URL is relative to the root of the repository.
groups:
  - name: halo
    rules:
      - alert: HaloHistoryLost
        expr: 'halo_history_changes_total{job=~".+"} > 0'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: 'The store has lost acknowledged writes, as {{ $labels.instance }} saw.'
          runbook_url: docs/operations.md#halohistorylost
      - alert: HaloLostWritesOpen
        expr: 'halo_recovery_open_losses{job=~".+"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Writes that the store has lost wait for a person.'
          runbook_url: docs/operations.md#halolostwritesopen
      - alert: HaloReplicaDigestMismatch
        expr: 'halo_replica_digest_mismatch{job=~".+"} > 0'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The state of {{ $labels.instance }} differs from that of another replica.'
          runbook_url: docs/operations.md#haloreplicadigestmismatch
      - alert: HaloHeartbeatsFailing
        expr: 'increase(halo_heartbeats_failed_total{job=~".+"}[2m]) > 0'
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} cannot write to the store.'
          runbook_url: docs/operations.md#haloheartbeatsfailing
      - alert: HaloReplicaNotReady
        expr: 'halo_ready{job=~".+"} < 1'
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} runs, but is not ready.'
          runbook_url: docs/operations.md#haloreplicanotready
      - alert: HaloVacuumBlocked
        expr: '(max by (job) (halo_db_vacuum_blocked_seconds{job=~".+"}) > 30) / 14400 + sum by (job) (rate(halo_db_row_work_seconds_total{job=~".+"}[2m])) > 0.25'
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: 'Postgres cannot remove dead rows, and writes outside the journal slow down.'
          runbook_url: docs/operations.md#halovacuumblocked
      - alert: HaloAuditEntriesOwed
        expr: 'halo_audit_entries_owed{job=~".+"} > 0'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Kills or revocations wait for their audit entries.'
          runbook_url: docs/operations.md#haloauditentriesowed
      - alert: HaloAuditAppendFailing
        expr: 'increase(halo_server_audit_append_errors_total{job=~".+"}[15m]) > 0'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: '{{ $labels.instance }} could not append to the audit log.'
          runbook_url: docs/operations.md#haloauditappendfailing
      - alert: HaloAuditSigningFailing
        expr: 'increase(halo_audit_signing_errors_total{job=~".+"}[10m]) > 0'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} cannot sign the head of the audit log.'
          runbook_url: docs/operations.md#haloauditsigningfailing
      - alert: HaloPolicyStale
        expr: 'halo_server_policy_stale{job=~".+"} > 0'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} serves an older policy than its directory holds.'
          runbook_url: docs/operations.md#halopolicystale
      - alert: HaloPolicyDiffers
        expr: 'count by (job) (count by (job, digest) (halo_server_policy_info{job=~".+"})) > 1'
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'The replicas serve different policies.'
          runbook_url: docs/operations.md#halopolicydiffers
      - alert: HaloKindsDiffer
        expr: 'max by (job) (halo_kinds_differing{job=~".+"}) > 0'
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: 'The configuration files of the replicas have different kinds.'
          runbook_url: docs/operations.md#halokindsdiffer
      - alert: HaloClockSetBack
        expr: 'halo_order_time_ahead_seconds{job=~".+"} > 60'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The clock of the store is behind its newest record.'
          runbook_url: docs/operations.md#haloclocksetback
      - alert: HaloRemovalPaused
        expr: 'halo_removal_paused{job=~".+"} > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} doubts the clock and removes nothing by age.'
          runbook_url: docs/operations.md#haloremovalpaused
      - alert: HaloServiceTokenExpiring
        expr: 'max by (job) (halo_service_tokens_due{job=~".+"}) > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'A service token ends within two weeks and has no successor.'
          runbook_url: docs/operations.md#haloservicetokenexpiring
      - alert: HaloCompactionBehind
        expr: 'max by (job, stream) (halo_compaction_lag_seconds{job=~".+"}) > 3600'
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: 'Compaction of the stream {{ $labels.stream }} is behind, so the store grows.'
          runbook_url: docs/operations.md#halocompactionbehind
      - alert: HaloCheckpointFault
        expr: 'max by (job) (halo_checkpoint_faults{job=~".+"}) > 0'
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: 'An old row of the journal is damaged, or a checkpoint was wrong.'
          runbook_url: docs/operations.md#halocheckpointfault
      - alert: HaloOverloaded
        expr: 'rate(halo_http_refused_total{job=~".+"}[5m]) > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} refuses requests because its queue is full.'
          runbook_url: docs/operations.md#halooverloaded
      - alert: HaloIssuerKeysUnavailable
        expr: 'increase(halo_jwks_fetch_failures_total{job=~".+"}[15m]) > 0'
        for: 20m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} cannot fetch the keys of a token issuer.'
          runbook_url: docs/operations.md#haloissuerkeysunavailable
      - alert: HaloMirrorBehind
        expr: 'max by (job) (halo_mirror_lag_seconds{job=~".+"}) > 60 or sum by (job) (halo_leader{job=~".+",lease="mirror"}) < 1'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'The SQL mirror is over a minute behind the store, or no replica writes it.'
          runbook_url: docs/operations.md#halomirrorbehind
      - alert: HaloShadowRemovalPaused
        expr: 'halo_shadow_removal_paused{job=~".+"} > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} doubts the clock and prunes no pairs.'
          runbook_url: docs/operations.md#haloshadowremovalpaused
      - alert: HaloShadowJobsLost
        expr: '((halo_shadow_lost_total{job=~".+"} unless halo_shadow_lost_total{job=~".+"} offset 1h) or increase(halo_shadow_lost_total{job=~".+"}[1h])) > 0'
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: 'halo-shadow accepted jobs that left no pair.'
          runbook_url: docs/operations.md#haloshadowjobslost
  - name: halos
    rules:
      - alert: HaloServerDown
        expr: 'absent(halo_heartbeats_total{job=~".+"}) > 0'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'No halo-server answers scrapes.'
          runbook_url: docs/operations.md#haloserverdown
      - alert: HaloServerErrorRateHigh
        expr: 'sum by (job) (rate(halo_server_requests_total{job=~".+",status="5xx"}[5m])) / sum by (job) (rate(halo_server_requests_total{job=~".+"}[5m])) > 0.05'
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: 'Too many requests end with a 5xx status.'
          runbook_url: docs/operations.md#haloservererrorratehigh
      - alert: HaloServerGatewayLookupErrors
        expr: 'sum by (job) (rate(halo_server_gateway_lookups_total{job=~".+",outcome="error"}[5m]) or rate(halo_server_requests_total{job=~".+",route="GET /api/v1/gateway/killswitch",status="5xx"}[5m])) > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Gateways get errors for their lookups.'
          runbook_url: docs/operations.md#haloservergatewaylookuperrors
      - alert: HaloAuditExportStalled
        expr: '(max by (job, sink) (halo_server_audit_forward_lag_entries{job=~".+"}) unless sum by (job, sink) (increase(halo_server_audit_forward_sent_total{job=~".+"}[5m])) != 0) > 0'
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'Audit entries wait for the sink {{ $labels.sink }}, which takes none.'
          runbook_url: docs/operations.md#haloauditexportstalled
      - alert: HaloPolicyRefused
        expr: 'increase(halo_server_policy_refused_total{job=~".+"}[15m]) > 0'
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} refused a policy.'
          runbook_url: docs/operations.md#halopolicyrefused
      - alert: HaloControllerStalled
        expr: '(sum by (job) (increase(halo_controller_ticks_total{job=~".+"}[10m])) and on (job) halo_leader{job=~".+",lease="controller"}) < 1'
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: 'The controller ends no ticks.'
          runbook_url: docs/operations.md#halocontrollerstalled
      - alert: HaloControllerErrors
        expr: 'sum by (job) (increase(halo_controller_errors_total{job=~".+"}[30m])) > 3'
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: 'Steps of the controller keep failing.'
          runbook_url: docs/operations.md#halocontrollererrors
      - alert: HaloNoControllerLeader
        expr: 'sum by (job) (halo_leader{job=~".+",lease="controller"}) < 1'
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'No replica leads the controller.'
          runbook_url: docs/operations.md#halonocontrollerleader
      - alert: HaloTwoControllerLeaders
        expr: 'sum by (job) (halo_leader{job=~".+",lease="controller"}) > 1'
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Several replicas claim to lead the controller.'
          runbook_url: docs/operations.md#halotwocontrollerleaders
      - alert: HaloLeaderFlapping
        expr: 'max by (job, lease) (increase(halo_leader_changes_total{job=~".+"}[30m])) > 6'
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: 'The lease {{ $labels.lease }} keeps changing hands.'
          runbook_url: docs/operations.md#haloleaderflapping
      - alert: HaloDatabaseErrors
        expr: 'sum by (job) (rate(halo_db_errors_total{job=~".+"}[5m])) > 0.1'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Database statements or connections keep failing.'
          runbook_url: docs/operations.md#halodatabaseerrors
      - alert: HaloShadowBudgetNearlyExhausted
        expr: 'max by (job) (halo_shadow_spend_usd{job=~".+"} / halo_shadow_budget_usd{job=~".+"}) > 0.9'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'halo-shadow has spent most of its budget.'
          runbook_url: docs/operations.md#haloshadowbudgetnearlyexhausted
  - name: hyperfleet
    rules:
      - alert: HyperFleetResourceReconciliationStuckWarning
        expr: 'max by (job, resource_type, is_delete) (hyperfleet_api_resource_pending_reconciliation_stuck{job=~".+"}) > 0'
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Resources of type {{ $labels.resource_type }} are not reconciled in time.'
          runbook_url: docs/operations.md#hyperfleetresourcereconciliationstuckwarning
      - alert: HyperFleetResourceReconciliationStuckCritical
        expr: 'max by (job, resource_type, is_delete) (hyperfleet_api_resource_pending_reconciliation_stuck_duration_seconds{job=~".+"}) > 1800'
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'A resource of type {{ $labels.resource_type }} has been unreconciled for too long.'
          runbook_url: docs/operations.md#hyperfleetresourcereconciliationstuckcritical
