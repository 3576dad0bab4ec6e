rule_files: [alerts.yaml]
evaluation_interval: 30s
tests:
  - name: a gateway that is gone is told after two minutes, and nobody is paged while another one answers
    interval: 30s
    input_series:
      - series: 'up{job="preconf-cloud", instance="a"}'
        values: '1x20'
      - series: 'up{job="preconf-cloud", instance="b"}'
        values: '1x4 0x16'
    alert_rule_test:
      - alertname: GatewayDown
        eval_time: 3m
        exp_alerts: []
      - alertname: GatewayDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: ticket, job: preconf-cloud, instance: b }
            exp_annotations:
              summary: The gateway b does not answer
              description: The others carry its load. If its silo is gone as well, the committee members that it hosts miss their duties.
      - alertname: NoGateway
        eval_time: 9m
        exp_alerts: []
  - name: no gateway at all pages
    interval: 30s
    input_series:
      - series: 'up{job="preconf-cloud", instance="a"}'
        values: '1x4 0x16'
    alert_rule_test:
      - alertname: NoGateway
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: page }
            exp_annotations:
              summary: No gateway answers
              description: Nobody can send transactions or read the chain. Look at the apps' logs and at /health/ready of each silo.
  - name: refusals count as a share, and only under load
    interval: 1m
    input_series:
      - series: 'preconf_gateway_requests_total{method="eth_call", code="0"}'
        values: '0+600x30'
      - series: 'preconf_gateway_requests_total{method="eth_sendRawTransaction", code="-32000"}'
        values: '0+60x12 720+600x18'
    alert_rule_test:
      - alertname: RequestsRefused
        eval_time: 12m
        exp_alerts: []
      - alertname: RequestsRefused
        eval_time: 29m
        exp_alerts:
          - exp_labels: { severity: ticket }
            exp_annotations:
              summary: More than a quarter of the requests are refused
              description: Look at the codes by method. A full pool, a lagging replica and a misbehaving client look alike from outside.
  - name: a single defect is told with its method
    interval: 1m
    input_series:
      - series: 'preconf_gateway_defects_total{method="eth_getProof"}'
        values: '0x5 1x10'
    alert_rule_test:
      - alertname: GatewayDefects
        eval_time: 4m
        exp_alerts: []
      - alertname: GatewayDefects
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: ticket, method: eth_getProof }
            exp_annotations:
              summary: Requests of eth_getProof ended in an exception
              description: A defect of the service, never a mistake of the caller. The log has the exception.
  - name: slow requests count by their p99
    interval: 1m
    input_series:
      - series: 'preconf_gateway_request_duration_seconds_bucket{le="1"}'
        values: '0+100x10 1000x30'
      - series: 'preconf_gateway_request_duration_seconds_bucket{le="5"}'
        values: '0+100x41'
      - series: 'preconf_gateway_request_duration_seconds_bucket{le="+Inf"}'
        values: '0+100x41'
    alert_rule_test:
      - alertname: RequestsSlow
        eval_time: 10m
        exp_alerts: []
      - alertname: RequestsSlow
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: ticket }
            exp_annotations:
              summary: The slowest hundredth of the requests takes more than a second
              description: Look at the times by method; traces and wide log queries have limits of their own.
  - name: many slow readers count and a few do not
    interval: 1m
    input_series:
      - series: 'preconf_gateway_slow_clients_total{kind="events"}'
        values: '0+1x15 20+5x15'
    alert_rule_test:
      - alertname: StreamReadersLag
        eval_time: 14m
        exp_alerts: []
      - alertname: StreamReadersLag
        eval_time: 28m
        exp_alerts:
          - exp_labels: { severity: ticket, kind: events }
            exp_annotations:
              summary: Readers of events are closed for being slow
              description: One reader is its own affair, many at once are a sign of a busy gateway or network.
  - name: failing grain storage pages
    interval: 1m
    input_series:
      - series: 'orleans_storage_write_errors_total'
        values: '0x10 1+1x15'
    alert_rule_test:
      - alertname: GrainStorageFails
        eval_time: 10m
        exp_alerts: []
      - alertname: GrainStorageFails
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: page }
            exp_annotations:
              summary: Grain state cannot be written
              description: >-
                What a key signs must be stored before the signature leaves, so validators stop signing while this lasts.
  - name: long turns name their silo
    interval: 1m
    input_series:
      - series: 'orleans_scheduler_long_running_turns_total{instance="a"}'
        values: '0+1x15 60+60x25'
    alert_rule_test:
      - alertname: LongTurns
        eval_time: 15m
        exp_alerts: []
      - alertname: LongTurns
        eval_time: 35m
        exp_alerts:
          - exp_labels: { severity: ticket, instance: a }
            exp_annotations:
              summary: Turns of grains block the scheduler of a
              description: >-
                Deadlines of slots are missed first.
                Look for processor time taken away, and for blocking calls.
  - name: a late checkpoint pages, but not on a chain that may idle
    interval: 1m
    input_series:
      - series: 'preconf_checkpoint_age_seconds{instance="a"}'
        values: '10x5 70+60x14'
      - series: 'preconf_post_delay_seconds{instance="a"}'
        values: '0x20'
      - series: 'preconf_idle_limit_seconds{instance="a"}'
        values: '0x20'
      - series: 'preconf_slot_duration_seconds{instance="a"}'
        values: '12x20'
      - series: 'preconf_checkpoint_age_seconds{instance="idle"}'
        values: '10x5 70+60x14'
      - series: 'preconf_post_delay_seconds{instance="idle"}'
        values: '0x20'
      - series: 'preconf_idle_limit_seconds{instance="idle"}'
        values: '3600x20'
      - series: 'preconf_slot_duration_seconds{instance="idle"}'
        values: '12x20'
    alert_rule_test:
      - alertname: CheckpointsLate
        eval_time: 5m
        exp_alerts: []
      - alertname: CheckpointsLate
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: No checkpoint has reached L1 for five slots, as a sees it
              description: >-
                Preconfirmations are not becoming final.
                Run cloud doctor, and check L1, the publisher's balance and the fee caps.
  - name: the first broken promise pages, although its series is new
    interval: 1m
    input_series:
      - series: 'preconf_promises_broken_total{instance="a"}'
        values: '0x30'
      - series: 'preconf_promises_broken_total{instance="a", reason="reorg"}'
        values: '_x15 1x15'
    alert_rule_test:
      - alertname: PromisesBroken
        eval_time: 13m
        exp_alerts: []
      - alertname: PromisesBroken
        eval_time: 17m
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: Preconfirmations were broken on a
              description: /api/v1/broken-promises lists the transactions and the reasons.
  - name: a short runway pages
    interval: 1m
    input_series:
      - series: 'preconf_publisher_runway{instance="a"}'
        values: '500x10 99x10'
    alert_rule_test:
      - alertname: PublisherRunwayLow
        eval_time: 10m
        exp_alerts: []
      - alertname: PublisherRunwayLow
        eval_time: 18m
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: The publisher of a can pay for fewer than 100 checkpoints
              description: Send ETH to the publisher's key on L1. The chain stops when it cannot publish.
  - name: a slow quorum counts by its p99
    interval: 1m
    input_series:
      - series: 'preconf_quorum_duration_seconds_bucket{instance="a", le="1"}'
        values: '0+30x10 300x30'
      - series: 'preconf_quorum_duration_seconds_bucket{instance="a", le="5"}'
        values: '0+30x41'
      - series: 'preconf_quorum_duration_seconds_bucket{instance="a", le="+Inf"}'
        values: '0+30x41'
    alert_rule_test:
      - alertname: QuorumSlow
        eval_time: 10m
        exp_alerts: []
      - alertname: QuorumSlow
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: ticket, instance: a }
            exp_annotations:
              summary: The p99 of the time to a quorum is above 1 s on a
              description: Check the CPU, the storage and the validators' signers.
  - name: a replica is compared with those of its own rollup
    interval: 1m
    input_series:
      - series: 'preconf_replica_height{instance="a", rollup="one"}'
        values: '0+30x5 150x10'
      - series: 'preconf_replica_height{instance="b", rollup="one"}'
        values: '0+30x16'
      - series: 'preconf_replica_height{instance="c", rollup="two"}'
        values: '9000+30x16'
    alert_rule_test:
      - alertname: ReplicaBehind
        eval_time: 5m
        exp_alerts: []
      - alertname: ReplicaBehind
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: ticket, instance: a, rollup: one }
            exp_annotations:
              summary: The replica a is more than 10 blocks behind the others
              description: It serves old state. Check its CPU, its disk and its connection to the silos.
  - name: a late proof pages long before the window ends
    interval: 1m
    input_series:
      - series: 'preconf_proof_age_seconds{instance="a"}'
        values: '0+60x20'
      - series: 'preconf_proof_window_seconds{instance="a"}'
        values: '2400x20'
    alert_rule_test:
      - alertname: ProofsLate
        eval_time: 10m
        exp_alerts: []
      - alertname: ProofsLate
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: page, instance: a }
            exp_annotations:
              summary: An epoch is unproven after a quarter of the proof window, as a sees it
              description: >-
                The contract drops checkpoints that are not proven within the window.
                Check the prover and its balance.
  - name: a veto pages at once
    interval: 1m
    input_series:
      - series: 'preconf_alarms_active{instance="a", alarm="proof-vetoed", status="degraded"}'
        values: '0 0 1'
      - series: 'preconf_alarms_active{instance="a", alarm="proof-overdue", status="degraded"}'
        values: '1 1 1'
    alert_rule_test:
      - alertname: ProofDisputed
        eval_time: 1m
        exp_alerts: []
      - alertname: ProofDisputed
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: page, instance: a, alarm: proof-vetoed, status: degraded }
            exp_annotations:
              summary: a has the alarm proof-vetoed
              description: The state of the chain may be false. cloud doctor names the checkpoint or the block.
  - name: a validator key in two places pages at once
    interval: 1m
    input_series:
      - series: 'preconf_alarms_active{instance="a", alarm="validator-key-shared", status="degraded"}'
        values: '0 1'
    alert_rule_test:
      - alertname: KeysMayBeCompromised
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: page, instance: a, alarm: validator-key-shared, status: degraded }
            exp_annotations:
              summary: a has the alarm validator-key-shared
              description: A key may be lost, or in use elsewhere. cloud doctor gives the remedy.
  - name: each paying key pages below its reserve
    interval: 1m
    input_series:
      - series: 'preconf_key_balance{instance="a", role="publisher"}'
        values: '10x5 0x10'
      - series: 'preconf_key_reserve{instance="a", role="publisher"}'
        values: '0.04x16'
      - series: 'preconf_key_balance{instance="a", role="keeper"}'
        values: '10x5 0x10'
      - series: 'preconf_key_reserve{instance="a", role="keeper"}'
        values: '0.04x16'
      - series: 'preconf_key_balance{instance="a", role="prover"}'
        values: '10x5 0x10'
      - series: 'preconf_key_reserve{instance="a", role="prover"}'
        values: '0.04x16'
    alert_rule_test:
      - alertname: KeyBalanceLow
        eval_time: 5m
        exp_alerts: []
      - alertname: KeyBalanceLow
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: page, instance: a, role: publisher }
            exp_annotations:
              summary: The publisher of a is nearly out of ETH
              description: Send ETH to the key on L1. cloud doctor gives its address.
          - exp_labels: { severity: page, instance: a, role: keeper }
            exp_annotations:
              summary: The keeper of a is nearly out of ETH
              description: Send ETH to the key on L1. cloud doctor gives its address.
          - exp_labels: { severity: page, instance: a, role: prover }
            exp_annotations:
              summary: The prover of a is nearly out of ETH
              description: Send ETH to the key on L1. cloud doctor gives its address.
  - name: a key that will be empty in three days is named ahead
    interval: 5m
    input_series:
      - series: 'preconf_key_balance{instance="a", role="publisher"}'
        values: '10x30 10-0.02x120'
      - series: 'preconf_key_balance{instance="a", role="keeper"}'
        values: '10-0.0001x150'
    alert_rule_test:
      - alertname: KeyBalanceRunningOut
        eval_time: 2h
        exp_alerts: []
      - alertname: KeyBalanceRunningOut
        eval_time: 10h
        exp_alerts:
          - exp_labels: { severity: ticket, instance: a, role: publisher }
            exp_annotations:
              summary: The publisher of a runs out of ETH within three days
              description: Send ETH to the key on L1.
  - name: an alarm that makes a node unready pages
    interval: 1m
    input_series:
      - series: 'preconf_alarms_active{instance="a", alarm="no-committee", status="unavailable"}'
        values: '0x5 1x5'
      - series: 'preconf_alarms_active{instance="a", alarm="chain-stalled", status="unavailable"}'
        values: '0x5 1x5'
      - series: 'preconf_alarms_active{instance="a", alarm="state-diverged", status="unavailable"}'
        values: '0x5 1x5'
    alert_rule_test:
      - alertname: NodeNotReady
        eval_time: 5m
        exp_alerts: []
      - alertname: NodeNotReady
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: page, instance: a, alarm: no-committee, status: unavailable }
            exp_annotations:
              summary: a is not ready because of no-committee
              description: cloud doctor and /health/ready give the cause and the remedy.
          - exp_labels: { severity: page, instance: a, alarm: chain-stalled, status: unavailable }
            exp_annotations:
              summary: a is not ready because of chain-stalled
              description: cloud doctor and /health/ready give the cause and the remedy.
          - exp_labels: { severity: page, instance: a, alarm: state-diverged, status: unavailable }
            exp_annotations:
              summary: a is not ready because of state-diverged
              description: cloud doctor and /health/ready give the cause and the remedy.
  - name: any other alarm is a ticket until it is cleared
    interval: 1m
    input_series:
      - series: 'preconf_alarms_active{instance="a", alarm="key-underfunded", status="degraded"}'
        values: '1x5 0x5'
      - series: 'preconf_alarms_active{instance="a", alarm="duties-missed", status="degraded"}'
        values: '1x5 0x5'
      - series: 'preconf_alarms_active{instance="a", alarm="task-failed", status="degraded"}'
        values: '1x5 0x5'
      - series: 'preconf_alarms_active{instance="a", alarm="evm-exception", status="degraded"}'
        values: '1x5 0x5'
    alert_rule_test:
      - alertname: NodeDegraded
        eval_time: 8m
        exp_alerts: []
      - alertname: NodeDegraded
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: ticket, instance: a, alarm: key-underfunded, status: degraded }
            exp_annotations:
              summary: a has the alarm key-underfunded
              description: cloud doctor and /health/ready give the cause and the remedy.
          - exp_labels: { severity: ticket, instance: a, alarm: duties-missed, status: degraded }
            exp_annotations:
              summary: a has the alarm duties-missed
              description: cloud doctor and /health/ready give the cause and the remedy.
          - exp_labels: { severity: ticket, instance: a, alarm: task-failed, status: degraded }
            exp_annotations:
              summary: a has the alarm task-failed
              description: cloud doctor and /health/ready give the cause and the remedy.
          - exp_labels: { severity: ticket, instance: a, alarm: evm-exception, status: degraded }
            exp_annotations:
              summary: a has the alarm evm-exception
              description: cloud doctor and /health/ready give the cause and the remedy.
