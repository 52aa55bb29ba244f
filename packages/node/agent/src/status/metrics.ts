/** The metrics of a node in the OpenMetrics 1.0 text format: those of its agent, its problems and its roles. */
import { isLogStalled } from '@hivemind/api/health'
import type { ClusterProblem, Metric, RoleMetrics } from '@hivemind/role/protocol'
import { quorumOf } from '../monitoring/evidence/quorum.ts'
import type { FlushHistogram } from '../storage/flush-times.ts'
import { metaOf, type StatusSource } from './status.ts'

export async function exposition(source: StatusSource): Promise<string> {
  const { monitor } = source.node
  const [problems, roles] = await Promise.all([monitor.knownProblems(), monitor.roleMetrics()])
  return expositionText([
    ...ofNode(source),
    ...ofProcess(source),
    ...ofProblems(problems),
    ...ofConsumers(source, [...roles.keys()]),
    ...ofRoles(roles)
  ])
}

/** The metrics of the agent alone. They contain no names or values from roles, so they can go into a bug report. */
export const agentExposition = (source: StatusSource): string =>
  expositionText([...ofNode(source), ...ofProcess(source)])

function ofNode({ node, tickMs }: StatusSource): readonly Family[] {
  const view = node.view()
  const members = Map.groupBy(view.members, ({ condition }) => (condition === 'self' ? 'alive' : condition))
  const conditions = ['alive', 'suspect', 'unreachable', 'unknown'] as const
  const quorum = quorumOf(view)
  const { voters, reachable, stalled = [] } = quorum
  const waiting = view.requests.filter(({ status }) => status === 'waiting').length
  return [
    gauge('raft_term', 'Current Raft term.', view.term),
    gauge('raft_commit_index', 'Highest committed index known.', view.commitIndex),
    gauge('raft_applied_index', 'Highest applied index.', view.appliedIndex),
    gauge('raft_last_index', 'Last index on this disk.', view.lastIndex),
    gauge('raft_snapshot_index', 'Index of the newest snapshot.', view.snapshotIndex),
    gauge('raft_is_leader', 'Whether this agent leads.', Number(view.source.standing === 'leader')),
    gauge('epoch', 'Epoch of the cluster.', view.epoch),
    gauge(
      'degraded',
      'Whether the control plane lacks a quorum that stores entries.',
      Number(view.degraded || isLogStalled({ quorum }))
    ),
    gauge(
      'leader_age_seconds',
      'Time since this agent was last up to date with a working leader.',
      metaOf({ node, tickMs }).ageMs / 1_000,
      'seconds'
    ),
    gauge('voters', 'Voters of the cluster.', voters),
    gauge('voters_reachable', 'Voters that this agent can reach, including itself.', reachable),
    gauge('voters_stalled', 'Reachable voters that cannot store entries.', stalled.length),
    gauge('joins_waiting', 'Join requests waiting for approval.', waiting),
    {
      name: 'members',
      type: 'gauge',
      about: 'Members by condition.',
      samples: conditions.map(condition => [{ condition }, members.get(condition)?.length ?? 0])
    },
    {
      name: 'refused_frames',
      type: 'counter',
      about: 'Rejected frames from peers.',
      samples: Object.entries(view.refusedFrames).map(([reason, count]) => [{ reason }, count])
    }
  ]
}

function ofProcess({ node }: StatusSource): readonly Family[] {
  const { version, nodeVersion, logBytes, rssBytes, eventLoopDelayMs, factsHeld, followers, diskFull, flushes } =
    node.agentStatus()
  const delay = 'p99 event loop delay since the agent started.'
  return [
    {
      name: 'build',
      type: 'info',
      about: 'Version of the agent and of Node.',
      samples: [[{ version, node_version: nodeVersion }, 1]]
    },
    gauge('feed_origins', 'Nodes whose facts this node stores.', factsHeld),
    gauge('followers', 'Members that follow the log of this node.', followers),
    gauge('disk_full', 'Whether the log is waiting for disk space.', Number(diskFull !== null)),
    gauge('log_bytes', 'Size of the log on disk, in bytes.', logBytes, 'bytes'),
    ofFlushes(flushes),
    gauge('eventloop_delay_seconds', delay, eventLoopDelayMs / 1_000, 'seconds'),
    gauge('resident_memory_bytes', 'Resident memory of the agent.', rssBytes, 'bytes')
  ]
}

const ofFlushes = ({ buckets, sumMs }: FlushHistogram): Family => ({
  name: 'log_flush_seconds',
  type: 'histogram',
  unit: 'seconds',
  about: 'Time that the flushes of the log take (fsync).',
  samples: [
    ...buckets.map(
      ({ boundMs, count }) => [{ le: boundMs === Infinity ? '+Inf' : `${boundMs / 1_000}` }, count, '_bucket'] as const
    ),
    [{}, sumMs / 1_000, '_sum'],
    [{}, buckets.at(-1)?.count ?? 0, '_count']
  ]
})

const gauge = (name: string, about: string, value: number, unit?: 'seconds' | 'bytes'): Family => ({
  name,
  type: 'gauge',
  about,
  samples: [[{}, value]],
  ...(unit && { unit })
})

function ofProblems(problems: readonly ClusterProblem[]): readonly Family[] {
  const about = "cluster-wide on a voter, otherwise only the node's own"
  return [
    {
      name: 'problems',
      type: 'gauge',
      about: `Problems by severity: ${about}.`,
      samples: ['critical', 'warning', 'info'].map(severity => [
        { severity },
        problems.filter(problem => problem.severity === severity).length
      ])
    },
    {
      name: 'problem',
      type: 'gauge',
      about: `1 for each problem: ${about}.`,
      samples: problems.map(({ role, type, object, severity }) => [
        { role, type, object: object.replace(/^(user|person)\/.*/, '$1'), severity },
        1
      ])
    }
  ]
}

/** A value that is unknown has no sample, because a lag of 0 would look healthy. */
function ofConsumers({ node }: StatusSource, roles: readonly string[]): readonly Family[] {
  const consumers = roles.flatMap(role =>
    (node.roleStatus(role)?.consumers ?? []).map(({ name, state, index, lag }) => ({
      labels: { role, consumer: name },
      up: Number(state === 'running'),
      index,
      lag
    }))
  )
  const family = (field: 'up' | 'index' | 'lag', about: string): Family => ({
    name: `role_consumer_${field}`,
    type: 'gauge',
    about,
    samples: consumers.flatMap(({ labels, [field]: value }) => (value === null ? [] : [[labels, value] as const]))
  })
  return [
    family('up', 'Whether a consumer on this node is running, and is neither failing nor waiting.'),
    family('index', 'The last log entry that a consumer has applied or skipped.'),
    family('lag', 'Consumer lag on this node, in log entries of any type.')
  ]
}

function ofRoles(roles: ReadonlyMap<string, RoleMetrics | null>): readonly Family[] {
  const all = [...roles]
  return [
    {
      name: 'role_up',
      type: 'gauge',
      about: 'Whether a role on this node is working and has reported its metrics.',
      samples: all.map(([role, reported]) => [{ role }, Number(reported !== null)])
    },
    {
      name: 'role_dropped_samples',
      type: 'gauge',
      about: 'Samples dropped because a role exceeded the limit.',
      samples: all.map(([role, reported]) => [{ role }, reported?.dropped ?? 0])
    },
    ...all.flatMap(([role, reported]) =>
      (reported?.metrics ?? []).map(metric => ({
        ...metric,
        name: `${role.replace(/^hivemind-/, '').replace(/\W/g, '_')}_${metric.name}`
      }))
    )
  ]
}

export interface Family extends Omit<Metric, 'type'> {
  readonly type: Metric['type'] | 'info'
  readonly unit?: 'seconds' | 'bytes'
}

const SUFFIXES = { gauge: '', histogram: '', counter: '_total', info: '_info' } as const

/** Names get the prefix `hivemind_`. A name or a series that came before is left out: it would spoil the scrape. */
export function expositionText(families: readonly Family[]): string {
  const named = new Map(families.toReversed().map(family => [family.name, family]))
  return `${families
    .filter(family => named.get(family.name) === family)
    .map(familyText)
    .join('')}# EOF\n`
}

function familyText({ name, type, about, unit, samples }: Family): string {
  const full = `hivemind_${name}`
  const head = [
    `# TYPE ${full} ${type}`,
    ...(unit ? [`# UNIT ${full} ${unit}`] : []),
    `# HELP ${full} ${escaped(about)}`
  ]
  const lines = new Map<string, string>()
  for (const [labels, value, suffix] of samples) {
    const series = `${full}${(type === 'histogram' && suffix) || SUFFIXES[type]}${labelText(labels)}`
    if (!lines.has(series)) lines.set(series, `${series} ${value}`)
  }
  return `${[...head, ...lines.values()].join('\n')}\n`
}

function labelText(labels: Readonly<Record<string, string>>): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(value)}"`)
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`
}

const escaped = (text: string): string =>
  text.replaceAll('\0', '').replace(/[\\"\n]/g, found => (found === '\n' ? '\\n' : `\\${found}`))

/** The same in the older text format of Prometheus, 0.0.4, in which a family has the name of its samples. */
export function olderText(text: string): string {
  return text
    .replace(/^# (UNIT .*|EOF)\n/gm, '')
    .replace(/^# TYPE (\w+) (\w+)\n# HELP \w+ (.*)$/gm, (_all, name: string, type: Family['type'], about: string) => {
      const full = name + SUFFIXES[type]
      return (
        `# HELP ${full} ${about.replace(/\\(.)/g, (both, one: string) => (one === '"' ? one : both))}\n` +
        `# TYPE ${full} ${type === 'info' ? 'gauge' : type}`
      )
    })
}
