/** Membership scenarios: kill, leave, join and event. Each measures the time until all members know of it. */
import { loadavg } from 'node:os'
import { cpuMs, residentBytes } from '../../measure/processes.ts'
import type { Delivery } from './event-tracker.ts'
import { EVENT_TIMEOUT_MS, type MemberGroup, otherMembers, waitForAll } from './member-group.ts'

export const SCENARIOS = ['killed', 'left', 'joined', 'started', 'event'] as const
export type Scenario = (typeof SCENARIOS)[number]

export interface ScenarioResults {
  /** Times until all members knew, in milliseconds. Runs in which a member missed the event are not included. */
  readonly timesMs: Readonly<Record<Scenario, number[]>>
  /** Number of members that missed an event, over all runs. */
  readonly missing: Readonly<Record<Scenario, number>>
}

export interface GroupResult extends ScenarioResults {
  readonly product: string
  readonly members: number
  /** Median of all idle agents. */
  readonly idleMb: number
  readonly idleCpuPercent: number
  readonly loadAverage: number
}

const IDLE_MS = 10_000
const sleep = (ms: number): Promise<void> => new Promise(resolve => setTimeout(resolve, ms))

export interface GroupOptions {
  readonly members: number
  readonly runs: number
  /** Time without events before each scenario. */
  readonly pauseMs: number
  /** Time until agents have returned the memory that only their start needed. */
  readonly settleMs: number
}

export async function measureGroup(
  group: MemberGroup,
  { members, runs, pauseMs, settleMs }: GroupOptions,
  progress: (line: string) => void
): Promise<GroupResult> {
  await group.grow(members)
  await sleep(settleMs)
  const idle = await measureIdle(group)
  const results = await runScenarios(group, runs, pauseMs, progress)
  return { product: group.product, members, ...results, ...idle, loadAverage: loadavg()[0] ?? 0 }
}

/**
 * Run each scenario repeatedly.
 *
 * @param pauseMs - time without events before each scenario. New agents need much CPU time for a second or two; with 0,
 *   this disturbs the next scenario.
 */
export async function runScenarios(
  group: MemberGroup,
  runs: number,
  pauseMs: number,
  progress: (line: string) => void
): Promise<ScenarioResults> {
  const members = group.running().length
  const timesMs: Record<Scenario, number[]> = { killed: [], left: [], joined: [], started: [], event: [] }
  const missing: Record<Scenario, number> = { killed: 0, left: 0, joined: 0, started: 0, event: 0 }
  for (let run = 0; run < runs; run++) {
    const texts: string[] = []
    for (const scenario of SCENARIOS) {
      const { ms, missing: names } = await RUN[scenario](group, () => sleep(pauseMs))
      missing[scenario] += names.length
      if (ms !== null) timesMs[scenario].push(ms)
      texts.push(ms === null ? `${scenario} missed by ${names.join(' ')}` : `${scenario} ${ms.toFixed(0)} ms`)
    }
    await shrink(group, members)
    group.check()
    progress(`${group.product}, ${members} members, run ${run + 1} of ${runs}: ${texts.join(', ')}`)
  }
  return { timesMs, missing }
}

/** In each run, more agents join than leave. */
async function shrink(group: MemberGroup, members: number): Promise<void> {
  while (group.running().length > members) await group.leave(leavingMember(group))
  await waitForAll(group)
}

async function measureIdle(group: MemberGroup): Promise<Pick<GroupResult, 'idleMb' | 'idleCpuPercent'>> {
  const pids = group.running().map(name => group.pid(name))
  const before = pids.map(cpuMs)
  await sleep(IDLE_MS)
  const median = (values: readonly number[]): number =>
    values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0
  return {
    idleMb: median(pids.map(pid => residentBytes(pid) / 1e6)),
    idleCpuPercent: median(pids.map((pid, at) => ((cpuMs(pid) - (before[at] ?? 0)) / IDLE_MS) * 100))
  }
}

/** @param pause - to call when everything is prepared */
type RunScenario = (group: MemberGroup, pause: () => Promise<void>) => Promise<Delivery>

let count = 0

const RUN: Readonly<Record<Scenario, RunScenario>> = {
  async killed(group, pause) {
    const victim = randomOf(group.running())
    await pause()
    await sleep(Math.random() * 1_000) // At a random phase of the probes.
    const pending = group.tracker.expect(`failed ${victim}`, otherMembers(group, victim))
    group.kill(victim)
    const delivery = await pending.wait(EVENT_TIMEOUT_MS)
    await group.restart(victim)
    return delivery
  },
  async left(group, pause) {
    const member = leavingMember(group)
    await pause()
    const pending = group.tracker.expect(`left ${member}`, otherMembers(group, member))
    const [delivery] = await Promise.all([pending.wait(EVENT_TIMEOUT_MS), group.leave(member)])
    return delivery
  },
  async joined(group, pause) {
    const name = `m${count++}`
    const members = group.running()
    await group.standby(name)
    await pause()
    return await join(group, name, members)
  },
  async started(group, pause) {
    await pause()
    return await join(group, `m${count++}`, group.running())
  },
  async event(group, pause) {
    const name = `event${count++}`
    await pause()
    const pending = group.tracker.expect(`event ${name}`, group.running())
    const sent = group.sendEvent(randomOf(group.running()), name)
    const [delivery] = await Promise.all([pending.wait(EVENT_TIMEOUT_MS), sent])
    return delivery
  }
}

async function join(group: MemberGroup, name: string, members: readonly string[]): Promise<Delivery> {
  const pending = group.tracker.expect(`joined ${name}`, members)
  const [delivery] = await Promise.all([pending.wait(EVENT_TIMEOUT_MS), group.join(name)])
  await waitForAll(group)
  return delivery
}

const leavingMember = (group: MemberGroup): string => randomOf(group.running().filter(name => group.canLeave(name)))

function randomOf(names: readonly string[]): string {
  const found = names[Math.floor(Math.random() * names.length)]
  if (found === undefined) throw new Error('no member is left for this scenario')
  return found
}
