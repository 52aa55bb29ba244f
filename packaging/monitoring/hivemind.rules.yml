# Alert rules for the job "hivemind" of docs/how-to/monitoring.md, which says what to do about each.
groups:
  - name: hivemind
    rules:
      - alert: HivemindCriticalProblem
        expr: max by (role, type, object) (hivemind_problem{severity="critical", type!~"no-quorum|unreachable|disk-full"})
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.object }} has the problem {{ $labels.type }}.'
          description: 'For the cause and what to do, run: hivemind problems'
      - alert: HivemindProblem
        expr: >-
          max by (role, type, object) (hivemind_problem{severity="warning", type!="unreachable"}
          unless hivemind_problem{role="", type="unconfirmed", object=~"node/.*"})
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.object }} has the problem {{ $labels.type }}.'
          description: 'For the cause and what to do, run: hivemind problems'
      - alert: HivemindStartUnconfirmed
        # Each agent that starts is unconfirmed for some seconds, also during an upgrade.
        expr: max by (role, type, object) (hivemind_problem{role="", type="unconfirmed", object=~"node/.*", severity="warning"})
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The agent of {{ $labels.object }} has started, and not everything works yet.'
          description: 'For the cause and what to do, run: hivemind problems'
      - alert: HivemindNoTargets
        expr: absent(up{job="hivemind"})
        for: 5m
        labels: { severity: critical }
        annotations: { summary: Prometheus knows no agent to scrape. }
      - alert: HivemindNoQuorum
        expr: max(hivemind_degraded) > 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: 'Most voters are down or store no entries, so nothing can be changed.' }
      - alert: HivemindVoterDown
        # A voter that is down is a critical problem, or info while it is drained or muted.
        expr: >-
          max(hivemind_voters - hivemind_voters_reachable) > 0 unless on ()
          (hivemind_problem{role="", type="unreachable", severity="info"}
          unless on () hivemind_problem{role="", type="unreachable", severity="critical"})
        for: 1m
        labels: { severity: critical }
        annotations: { summary: A voter is down. }
      - alert: HivemindNodeDown
        # A muted problem has the severity info.
        expr: >-
          max(hivemind_members{condition="unreachable"})
          > (count(max by (object) (hivemind_problem{role="", type="unreachable", severity="info"})) or vector(0))
        for: 10m
        labels: { severity: warning }
        annotations: { summary: '{{ $value }} nodes are unreachable.' }
      - alert: HivemindNotScraped
        expr: >-
          up{job="hivemind"} == 0 unless on (instance)
          label_replace(hivemind_problem{role="", type="unreachable", severity="info"}, "instance", "$1", "object", "node/(.*)")
        for: 5m
        labels: { severity: warning }
        annotations: { summary: 'The agent at {{ $labels.instance }} does not answer Prometheus.' }
      - alert: HivemindDiskFull
        expr: hivemind_disk_full > 0
        labels: { severity: critical }
        annotations: { summary: 'The disk of {{ $labels.instance }} has no room for the log.' }
      - alert: HivemindBehind
        expr: hivemind_raft_commit_index - hivemind_raft_applied_index > 10000
        for: 5m
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.instance }} does not keep up with the log.' }
      - alert: HivemindJoinWaits
        expr: max(hivemind_joins_waiting) > 0
        for: 30m
        labels: { severity: info }
        annotations: { summary: A node waits for approval. }
      - alert: HivemindVersions
        expr: count(count by (version) (hivemind_build_info)) > 1
        for: 1d
        labels: { severity: info }
        annotations: { summary: An upgrade is not finished. }
