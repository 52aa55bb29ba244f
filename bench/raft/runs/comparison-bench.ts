/** Command line, limits and output of the benches that compare operations with etcd. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { type Cluster, startMonitored } from '../../measure/clusters.ts'
import { compare, loadAverageText, type Row } from '../../measure/comparison.ts'
import { startEtcd } from '../../measure/etcd.ts'
import { loadOf } from '../../measure/loads.ts'
import type { OperationType } from '../../measure/operations.ts'
import { hasPeer } from '../../measure/processes.ts'
import { timeByPackage } from '../../measure/profiling/profile-summary.ts'

export interface ComparisonBench {
  readonly types: readonly OperationType[]
  /** Default of `--loads`. */
  readonly loads: string
  /** By the name of a load, the required throughput as a ratio to etcd. */
  readonly minRatios: Readonly<Record<string, number>>
}

const OPTIONS = {
  peer: { type: 'string' },
  before: { type: 'string' },
  roles: { type: 'boolean', default: false },
  runs: { type: 'string', default: '5' },
  loads: { type: 'string' },
  seconds: { type: 'string', default: '3' },
  voters: { type: 'string', default: '3' },
  json: { type: 'boolean', default: false },
  profile: { type: 'string' }
} as const
const WARM_MS = 1_000
/** Required throughput under each load, as a ratio to the release of `--before`. */
const BEFORE_RATIO_MIN = 1
/** What a lone operation may take of time and CPU time, as a ratio to that release. */
const LONE = { load: '1', ratioMax: 1.1 } as const

interface Limit {
  readonly text: string
  readonly isMet: boolean
}

/** Run the bench. The exit code is 1 when a ratio is below its limit. */
export async function runComparison({ types, loads: defaultLoads, minRatios }: ComparisonBench): Promise<void> {
  const { values } = parseArgs({ options: OPTIONS })
  const { before, profile, runs, seconds } = values
  const loads = (values.loads ?? defaultLoads).split(',').map(loadOf)
  const voters = Number(values.voters)
  const withEtcd = hasPeer(values.peer, 'etcd')
  const clusters: Cluster[] = []
  try {
    clusters.push(await startMonitored({ voters, profiles: profile, withRoles: values.roles }))
    if (before !== undefined) clusters.push(await startMonitored({ voters, release: before }))
    if (withEtcd) clusters.push(await startEtcd('etcd', [], voters))
    const rows = await compare(clusters, {
      types,
      loads,
      runs: Number(runs),
      warmMs: WARM_MS,
      ms: Number(seconds) * 1_000
    })
    const limits = rows
      .filter(({ cluster }) => cluster === 'hivemind')
      .flatMap(row => [
        ...limitOf(row, rowOf(rows, row, 'etcd'), minRatios[row.load]),
        ...limitOf(row, rowOf(rows, row, before), BEFORE_RATIO_MIN),
        ...loneLimitsOf(row, rowOf(rows, row, before))
      ])
    if (limits.some(({ isMet }) => !isMet)) process.exitCode = 1
    console.log(
      values.json
        ? JSON.stringify(rows)
        : [
            table(rows),
            ...limits.map(({ text, isMet }) => `limit: ${text}; ${isMet ? 'met' : 'not met'}`),
            ...(profile === undefined ? [] : profileLines(profile)),
            loadAverageText()
          ].join('\n')
    )
  } finally {
    for (const cluster of clusters) await cluster.stop()
  }
}

/** The row of a cluster for the same operation and load. */
const rowOf = (rows: readonly Row[], { type, load }: Row, cluster: string | undefined): Row | undefined =>
  rows.find(row => row.cluster === cluster && row.type === type && row.load === load)

function limitOf(
  { type, load, perSecond }: Row,
  other: Row | undefined,
  minRatio: number | undefined
): readonly Limit[] {
  if (other === undefined || minRatio === undefined) return []
  const ratio = perSecond / other.perSecond
  const text = `${type}s of ${loadOf(load).text}, at least ${minRatio} x ${other.cluster}: ${ratio.toFixed(2)}`
  return [{ text, isMet: ratio >= minRatio }]
}

function loneLimitsOf(row: Row, other: Row | undefined): readonly Limit[] {
  if (other === undefined || row.load !== LONE.load) return []
  return (
    [
      ['time', 'p50Ms'],
      ['CPU time', 'operationCpuUs']
    ] as const
  ).map(([what, value]) => {
    const ratio = row[value] / other[value]
    const text = `${what} of a lone ${row.type} at most ${LONE.ratioMax} x ${other.cluster}: ${ratio.toFixed(2)}`
    return { text, isMet: ratio <= LONE.ratioMax }
  })
}

const HEAD = [
  'operation',
  'load',
  'cluster',
  'per second',
  'spread',
  'ratio',
  'p50 ms',
  'ratio',
  'p99 ms',
  'ratio',
  'CPU us of all voters',
  'ratio',
  'CPU % client',
  'leader',
  'follower',
  'MB leader',
  'follower',
  'event loop p99 ms'
]

function table(rows: readonly Row[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`
  return [line(HEAD), line(HEAD.map(() => '---')), ...rows.map(row => line(cells(row, rowOf(rows, row, 'etcd'))))].join(
    '\n'
  )
}

function cells(row: Row, peer: Row | undefined): readonly string[] {
  const ratio = (value: 'perSecond' | 'p50Ms' | 'p99Ms' | 'operationCpuUs'): string =>
    peer === undefined || peer === row ? '' : (row[value] / peer[value]).toFixed(2)
  return [
    row.type,
    loadOf(row.load).text,
    row.cluster,
    row.perSecond.toFixed(0),
    row.spread.map(rate => rate.toFixed(0)).join('-'),
    ratio('perSecond'),
    row.p50Ms.toFixed(2),
    ratio('p50Ms'),
    row.p99Ms.toFixed(2),
    ratio('p99Ms'),
    row.operationCpuUs.toFixed(0),
    ratio('operationCpuUs'),
    ...[row.clientCpu, row.leaderCpu, row.followerCpu, row.leaderMb, row.followerMb].map(value => value.toFixed(0)),
    row.eventLoopDelayMs?.toFixed(1) ?? ''
  ]
}

/** Share of CPU time by package, a line for each saved profile. */
function profileLines(directory: string): readonly string[] {
  return readdirSync(directory)
    .filter(name => name.endsWith('.cpuprofile'))
    .toSorted()
    .map(name => {
      const shares = timeByPackage(join(directory, name)).map(
        ([part, share]) => `${part} ${(share * 100).toFixed(1)} %`
      )
      return `${name}: ${shares.join(', ')}`
    })
}
