# Alert rules for Prometheus. docs/operate/monitoring.md describes them and their metrics; alerts.test.yaml tests each.
groups:
  - name: preconf-cloud-gateway
    rules:
      - alert: NoGateway
        expr: absent(up{job="preconf-cloud"} == 1)
        for: 1m
        labels: { severity: page }
        annotations:
          summary: No gateway answers
          description: Nobody can send transactions or read the chain. Look at the apps' logs and at /health/ready of each silo.
      - alert: GatewayDown
        expr: up{job="preconf-cloud"} == 0
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: The gateway {{ $labels.instance }} does not answer
          description: The others carry its load. If its silo is gone as well, the committee members that it hosts miss their duties.
      - alert: GatewayDefects
        expr: sum by (method) (increase(preconf_gateway_defects_total[10m])) > 0
        labels: { severity: ticket }
        annotations:
          summary: Requests of {{ $labels.method }} ended in an exception
          description: A defect of the service, never a mistake of the caller. The log has the exception.
      - alert: RequestsRefused
        expr: sum(rate(preconf_gateway_requests_total{code!="0"}[5m])) / sum(rate(preconf_gateway_requests_total[5m])) > 0.25 and sum(rate(preconf_gateway_requests_total[5m])) > 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: More than a quarter of the requests are refused
          description: Look at the codes by method. A full pool, a lagging replica and a misbehaving client look alike from outside.
      - alert: RequestsSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(preconf_gateway_request_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: The slowest hundredth of the requests takes more than a second
          description: Look at the times by method; traces and wide log queries have limits of their own.
      - alert: StreamReadersLag
        expr: sum by (kind) (increase(preconf_gateway_slow_clients_total[10m])) > 20
        labels: { severity: ticket }
        annotations:
          summary: Readers of {{ $labels.kind }} are closed for being slow
          description: One reader is its own affair, many at once are a sign of a busy gateway or network.
  - name: preconf-cloud-cluster
    rules:
      - alert: GrainStorageFails
        expr: sum(increase(orleans_storage_write_errors_total[5m])) > 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: Grain state cannot be written
          description: What a key signs must be stored before the signature leaves, so validators stop signing while this lasts.
      - alert: LongTurns
        expr: sum by (instance) (rate(orleans_scheduler_long_running_turns_total[5m])) > 0.2
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: Turns of grains block the scheduler of {{ $labels.instance }}
          description: Deadlines of slots are missed first. Look for processor time taken away, and for blocking calls.
  - name: preconf-cloud-chain
    rules:
      - alert: PromisesBroken
        expr: >-
          sum without (reason) (preconf_promises_broken_total)
          - sum without (reason) (preconf_promises_broken_total offset 10m) > 0
        labels: { severity: page }
        annotations:
          summary: Preconfirmations were broken on {{ $labels.instance }}
          description: /api/v1/broken-promises lists the transactions and the reasons.
      - alert: QuorumSlow
        expr: histogram_quantile(0.99, rate(preconf_quorum_duration_seconds_bucket[5m])) > 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: The p99 of the time to a quorum is above 1 s on {{ $labels.instance }}
          description: Check the CPU, the storage and the validators' signers.
  # The metrics from here on come from a whole node, not from the gateway alone.
  - name: preconf-cloud-node
    rules:
      - alert: CheckpointsLate
        expr: >-
          preconf_checkpoint_age_seconds
          > preconf_idle_limit_seconds + preconf_post_delay_seconds + 5 * preconf_slot_duration_seconds
        for: 2m
        labels: { severity: page }
        annotations:
          summary: No checkpoint has reached L1 for five slots, as {{ $labels.instance }} sees it
          description: >-
            Preconfirmations are not becoming final.
            Run cloud doctor, and check L1, the publisher's balance and the fee caps.
      - alert: PublisherRunwayLow
        expr: preconf_publisher_runway < 100
        for: 5m
        labels: { severity: page }
        annotations:
          summary: The publisher of {{ $labels.instance }} can pay for fewer than 100 checkpoints
          description: Send ETH to the publisher's key on L1. The chain stops when it cannot publish.
      - alert: ReplicaBehind
        expr: preconf_replica_height + 10 < on (rollup) group_left max by (rollup) (preconf_replica_height)
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: The replica {{ $labels.instance }} is more than 10 blocks behind the others
          description: It serves old state. Check its CPU, its disk and its connection to the silos.
      - alert: ProofsLate
        expr: preconf_proof_age_seconds > preconf_proof_window_seconds / 4
        for: 2m
        labels: { severity: page }
        annotations:
          summary: An epoch is unproven after a quarter of the proof window, as {{ $labels.instance }} sees it
          description: >-
            The contract drops checkpoints that are not proven within the window.
            Check the prover and its balance.
      - alert: ProofDisputed
        expr: preconf_alarms_active{alarm=~"proof-vetoed|proof-unverified|provers-disagree"} > 0
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} has the alarm {{ $labels.alarm }}"
          description: The state of the chain may be false. cloud doctor names the checkpoint or the block.
      - alert: KeysMayBeCompromised
        expr: preconf_alarms_active{alarm=~"validator-key-shared|validator-slashed|standby-took-over"} > 0
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} has the alarm {{ $labels.alarm }}"
          description: A key may be lost, or in use elsewhere. cloud doctor gives the remedy.
      - alert: KeyBalanceLow
        expr: preconf_key_balance < preconf_key_reserve
        for: 2m
        labels: { severity: page }
        annotations:
          summary: The {{ $labels.role }} of {{ $labels.instance }} is nearly out of ETH
          description: Send ETH to the key on L1. cloud doctor gives its address.
      - alert: KeyBalanceRunningOut
        expr: predict_linear(preconf_key_balance[6h], 3 * 86400) < 0
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: The {{ $labels.role }} of {{ $labels.instance }} runs out of ETH within three days
          description: Send ETH to the key on L1.
      - alert: NodeNotReady
        expr: preconf_alarms_active{status="unavailable"} > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is not ready because of {{ $labels.alarm }}"
          description: cloud doctor and /health/ready give the cause and the remedy.
      - alert: NodeDegraded
        expr: preconf_alarms_active{status="degraded"} > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} has the alarm {{ $labels.alarm }}"
          description: cloud doctor and /health/ready give the cause and the remedy.
