/**
 * A soak: nodes deploy, back up, run jobs and serve requests round after round, and what they hold must level off.
 *
 * Uses what `appSite` and the workloads use. Call `enterOwnNetwork` first.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { Heaps } from '../../rig/hosts/heaps.ts'
import { Cleanup, type Site, unavailable, until } from '../../rig/index.ts'
import { appSite, appsUnavailable } from '../../rig/steps/applications.ts'
import { Churn } from './churn.ts'
import { judgeGrowth, ROUNDS_MIN } from './growth.ts'
import { type Quantity, type Reading, TOLERANCES, takeSample } from './samples.ts'
import { Team, type Workload } from './workload.ts'

export interface Plan {
  readonly rounds: number
  /** The time over which the rounds are spread. Without it, they follow each other at once. */
  readonly minutes?: number
  readonly workloadOf: (site: Site) => Workload
  readonly limits?: typeof LIMITS
}
type Say = (line: string) => void

/** These are meant to grow for longer than a soak lasts, so they are printed with their limit and not judged. */
const LIMITS: Readonly<Record<string, string>> = {
  wal: 'a node keeps ten million entries',
  db: 'it has the indexes of the log',
  'agent.log': 'it is rotated at 16 MiB',
  'audit.log': 'it is rotated at 16 MiB',
  'roles/nginx/access.log': 'it is rotated at 100 MiB',
  'roles/nginx/history': 'it covers a day',
  'roles/nginx/recent-history': 'it covers an hour',
  'roles/hypervisor/logs': 'logs are kept for seven days, and up to 2 GiB',
  'roles/hypervisor/images': 'unused images are kept for a day',
  'roles/hypervisor/restic-cache': 'it follows the repository, which is pruned daily',
  'roles/hivemind-backup/cache': 'it follows the repository, which is pruned daily'
}

export const teamPlan = (minutes: number, rounds: number): Plan => ({
  minutes,
  rounds,
  workloadOf: site => new Team(site)
})

export const churnPlan = (replicas: number): Plan => ({
  rounds: ROUNDS_MIN,
  workloadOf: site => new Churn(site, Math.ceil(replicas / ROUNDS_MIN)),
  // Without pauses, their size depends on when a sample is taken. The other plan judges them.
  limits: { ...LIMITS, 'the firewalls': 'the rules of former replicas stay for up to 30 seconds' }
})

/** @returns the number of violations */
export async function soak(say: Say, { minutes, rounds, workloadOf, limits }: Plan): Promise<number> {
  const lacking = appsUnavailable() || unavailable('restic', 'btrfs')
  if (lacking !== false) throw new Error(`a soak cannot run here: ${lacking}`)
  const cleanup = new Cleanup()
  const ending = new AbortController()
  try {
    const heaps = new Heaps(cleanup)
    const site = appSite({ cleanup })
    const workload = workloadOf(site)
    const agents = await heaps.probing(async () => await site.voters(workload.nodes))
    await workload.start(ending.signal)
    say(`soak in ${site.directory}: up to ${rounds} rounds${minutes ? ` in ${minutes} minutes` : ''}`)
    const samples: Array<readonly Reading[]> = []
    const startMs = performance.now()
    const lengthMs = (minutes ?? Infinity) * 60_000
    const elapsedMs = (): number => performance.now() - startMs
    let failures = 0
    for (let round = 1; round <= rounds && elapsedMs() < lengthMs; round++) {
      failures += await runRound(say, workload, round)
      if (minutes !== undefined) await pause(Math.max(0, (round * lengthMs) / rounds - elapsedMs()))
      const sample = await until('a sample', async () => await takeSample(agents, heaps))
      samples.push(sample)
      say(`round ${round}, ${(elapsedMs() / 1_000).toFixed(0)} s: ${totalsOf(sample)}`)
    }
    const leaks = reportGrowth(say, samples, limits)
    const verdict = samples.length < ROUNDS_MIN ? `growth is only judged after ${ROUNDS_MIN} rounds` : `${leaks} leaks`
    say(`soak: ${samples.length} rounds, ${workload.summary}; ${failures} failures; ${verdict}`)
    const wasTooSlow = rounds >= ROUNDS_MIN && samples.length < ROUNDS_MIN
    return failures + leaks + Number(wasTooSlow)
  } finally {
    ending.abort()
    cleanup.run()
  }
}

/** A failure does not end the soak, because what it leaves behind matters too. @returns the number of failures */
async function runRound(say: Say, workload: Workload, round: number): Promise<number> {
  const failures: string[] = []
  for (const [name, step] of Object.entries(workload.steps(round)))
    await step().catch((error: Error) => failures.push(`${name} has failed: ${error.message}`))
  failures.push(...workload.failures.splice(0))
  for (const failure of failures.slice(0, 10)) say(`  VIOLATION: ${failure}`)
  return failures.length
}

const QUANTITIES = Object.keys(TOLERANCES) as Quantity[]
const sumOf = (readings: readonly Reading[]): number => readings.reduce((sum, [, , value]) => sum + value, 0)
const rounded = (value: number): number => Number(value.toFixed(1))

const totalsOf = (sample: readonly Reading[]): string =>
  QUANTITIES.map(quantity => `${quantity} ${sumOf(sample.filter(([of]) => of === quantity)).toFixed(0)}`).join(', ')

/** The values of each owner, from the samples in which it exists. */
function seriesOf(samples: ReadonlyArray<readonly Reading[]>, quantity: Quantity): Map<string, number[]> {
  const series = new Map<string, number[]>()
  for (const sample of samples) {
    for (const [owner, readings] of Map.groupBy(
      sample.filter(([of]) => of === quantity),
      ([, owner]) => owner
    ))
      series.set(owner, [...(series.get(owner) ?? []), sumOf(readings)])
  }
  return series
}

/** Print the memory of agents and roles, and all else that has risen. @returns the number of leaks */
export function reportGrowth(say: Say, samples: ReadonlyArray<readonly Reading[]>, limits = LIMITS): number {
  const probed = seriesOf(samples, 'heap MiB')
  let leaks = 0
  for (const quantity of QUANTITIES) {
    const isMemory = quantity === 'heap MiB' || quantity === 'memory MiB'
    for (const [owner, values] of seriesOf(samples, quantity)) {
      const { verdict, floors } = judgeGrowth(values, TOLERANCES[quantity])
      const [first = 0, last = 0, limit] = [values[0], values.at(-1), limits[owner]]
      const course =
        `${quantity} of ${owner}: from ${rounded(first)} to ${rounded(last)}` +
        (verdict === 'unknown' ? '' : `, with the floors ${floors.map(rounded).join(', ')}: ${verdict}`)
      if (verdict === 'growing' && limit === undefined) {
        leaks++
        say(`  VIOLATION: ${course}; all samples: ${values.map(rounded).join(' ')}`)
      } else if (last - first > TOLERANCES[quantity] || (isMemory && probed.has(owner)))
        say(limit === undefined ? course : `${course}; ${limit}`)
    }
  }
  return leaks
}
