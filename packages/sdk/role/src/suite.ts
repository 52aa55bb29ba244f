/**
 * The conformance suite for roles: `hivemind role test PATH`. Each check runs in its own harness, on each of the role's
 * samples.
 */
import type { Role, Sample } from './definition/definition.ts'
import { type Finding, failedCheck } from './failures/finding.ts'
import { Harness } from './harness.ts'
import { defaultsOf } from './kinds/defaults.ts'
import type { RoleState } from './state/state.ts'

export type { Finding }

/** Time for a role to settle or to stop. */
const TIMEOUT_MS = 5_000

/** Why a check fails; null if it passes. */
type Flaw = string | Pick<Finding, 'reason' | 'details'> | null
type Check = (role: Role, sample: Sample, timeoutMs: number) => Promise<Flaw>

const IS_PURE = 'select is pure and its view is JSON'
const SUCCEEDS = 'reconcile succeeds'
/** Takes the place of `SUCCEEDS` for a role without `reconcile`. */
const STARTS = 'it starts'
const IS_IDEMPOTENT = 'reconcile is idempotent after a restart'
const SKIPS_UNCHANGED = 'an unchanged view is not reconciled again'
const REPORTS = 'its problems and metrics are valid'
const CONSUMES = 'its consumers apply events, and continue after a restart'
const STOPS = 'it stops when its signal is aborted'
const STOPS_WRITING = 'it writes nothing after its fence is revoked'
const NEEDS_QUORUM = 'it works without a quorum only if it declares that'
const TEARS_DOWN = 'its teardown succeeds, and can be repeated'
/** When `reconcile` does not succeed, the other checks would only wait for it again. */
const NEED_NO_SUCCESS: readonly string[] = [STOPS, STOPS_WRITING, NEEDS_QUORUM]

const settles: Check = async (role, sample, timeoutMs) =>
  await withHarness(role, sample, async cluster => {
    cluster.apply(sample.state).grant()
    return (await finishesWithin(cluster.settled(), timeoutMs)) ? null : lastFailure(cluster, 'it does not succeed')
  })

const CHECKS: Readonly<Record<string, Check>> = {
  [IS_PURE]: async (role, { config = {}, state }) => {
    const read = role.readConfig(config)
    if ('refusal' in read) return read.refusal.message
    const stored = stateOf(state)
    const whole = deepFreeze({ ...stored, resources: stored.resources.map(defaultsOf(role.manifest.kinds)) })
    const one = role.select(whole, read.config)
    const other = role.select(structuredClone(whole), read.config)
    const text = JSON.stringify(one)
    if (text !== JSON.stringify(other)) return 'equal states give different views'
    return JSON.stringify(JSON.parse(text ?? 'null')) === (text ?? 'null') ? null : 'the view is not JSON'
  },

  [SUCCEEDS]: settles,
  [STARTS]: settles,

  [IS_IDEMPOTENT]: async (role, sample, timeoutMs) =>
    await withHarness(role, sample, async cluster => {
      cluster.apply(sample.state).grant()
      if (!(await finishesWithin(cluster.settled(), timeoutMs))) return 'it does not settle'
      const before = cluster.written.length
      cluster.restart()
      if (!(await finishesWithin(cluster.settled(), timeoutMs))) return 'it does not settle after a restart'
      // The state does not contain events, so it may write the same ones again, and nothing else.
      const [first, second] = [cluster.written.slice(0, before), cluster.written.slice(before)].map(rows =>
        JSON.stringify(rows.map(({ fact }) => fact))
      )
      return second === '[]' || first === second ? null : 'it writes different data the second time'
    }),

  [SKIPS_UNCHANGED]: async (role, sample, timeoutMs) =>
    await withHarness(role, sample, async cluster => {
      cluster.apply(sample.state).grant()
      if (!(await finishesWithin(cluster.settled(), timeoutMs))) return 'it does not settle'
      const { reconciled } = cluster
      cluster.apply({})
      if (!(await finishesWithin(cluster.settled(), timeoutMs))) return 'it does not settle again'
      return cluster.reconciled === reconciled ? null : 'it reconciles a view that did not change'
    }),

  [REPORTS]: async (role, sample, timeoutMs) =>
    await withHarness(role, sample, async cluster => {
      cluster.apply(sample.state).grant()
      if (!(await finishesWithin(cluster.settled(), timeoutMs))) return 'it does not settle'
      const collecting = Promise.all([cluster.problems(), cluster.metrics()]).then(() => {})
      return (await finishesWithin(collecting, timeoutMs)) ? null : 'they are not returned in time'
    }),

  [STOPS]: async (role, sample, timeoutMs) =>
    await withHarness(role, sample, async cluster => {
      cluster.apply(sample.state).grant()
      if (await finishesWithin(cluster.revoke(), timeoutMs)) return null
      return `it is still running ${timeoutMs} ms after its signal was aborted`
    }),

  [STOPS_WRITING]: async (role, sample, timeoutMs) =>
    await withHarness(role, sample, async cluster => {
      cluster.apply(sample.state).grant()
      if (!(await finishesWithin(cluster.revoke(), timeoutMs))) return 'it does not end'
      const { reconciled } = cluster
      const wrote = cluster.written.length
      cluster.apply({ resources: [], members: [] }).apply(sample.state)
      await new Promise(resolve => setImmediate(resolve))
      if (cluster.refused.length > 0) return `it writes ${cluster.refused[0]?.fact.type} under an old fence`
      return cluster.reconciled === reconciled && cluster.written.length === wrote ? null : 'it goes on working'
    }),

  [NEEDS_QUORUM]: async (role, sample, timeoutMs) =>
    await withHarness(role, sample, async cluster => {
      await cluster.degrade(true)
      cluster.apply(sample.state).grant()
      if (role.manifest.degraded === 'stop') return cluster.reconciled === 0 ? null : 'it works without a quorum'
      if (await finishesWithin(cluster.settled(), timeoutMs)) return null
      return lastFailure(cluster, 'it declares that it works without a quorum, but fails')
    }),

  [TEARS_DOWN]: async (role, sample, timeoutMs) =>
    await withHarness(role, sample, async cluster => {
      cluster.apply(sample.state).grant()
      if (!(await finishesWithin(cluster.settled(), timeoutMs))) return 'it does not settle'
      const tearingDown = cluster.leave().then(async () => await cluster.restart().leave())
      return (await finishesWithin(tearingDown, timeoutMs)) ? null : 'it does not return in time'
    }),

  [CONSUMES]: async (role, sample, timeoutMs) =>
    await withHarness(role, sample, async cluster => {
      const checking = consumersFlaw(cluster.apply(sample.state).grant(), role, sample)
      return (await finishesWithin(checking, timeoutMs)) ? await checking : 'they do not return in time'
    })
}

/** The checks that would run code of the role. Any other one would pass without having tested anything. */
function checksFor(role: Role, { events = [] }: Sample): Array<[string, Check]> {
  const { omitted = [], timedWork = [], release, problems, metrics } = role
  const reconciles = !omitted.includes('reconcile')
  const works = reconciles || !omitted.includes('ready') || timedWork.length > 0
  const applies: Readonly<Record<string, boolean>> = {
    [IS_PURE]: !omitted.includes('select'),
    [SUCCEEDS]: reconciles,
    [STARTS]: !reconciles,
    [IS_IDEMPOTENT]: reconciles,
    [SKIPS_UNCHANGED]: reconciles,
    [REPORTS]: (problems ?? metrics) !== undefined,
    [STOPS]: works || release !== undefined,
    [STOPS_WRITING]: works || release !== undefined,
    [NEEDS_QUORUM]: works,
    [TEARS_DOWN]: role.manifest.prepares === true && release !== undefined,
    [CONSUMES]: events.length > 0 // Consumers write to real stores, so we never make up events.
  }
  return Object.entries(CHECKS).filter(([check]) => applies[check])
}

/** The names of the consumers for which no sample has an event, and which `conform` therefore does not test. */
export function untestedConsumers({ manifest: { consumes = [] }, samples }: Role): string[] {
  const sampled = samples.flatMap(({ events = [] }) => events.map(({ type }) => type))
  return consumes.filter(({ events }) => !events.some(type => sampled.includes(type))).map(({ name }) => name)
}

async function consumersFlaw(cluster: Harness, role: Role, { events = [] }: Sample): Promise<string | null> {
  const { consumes = [] } = role.manifest
  const stray = events.find(({ type }) => !consumes.some(consumer => consumer.events.includes(type)))
  if (stray !== undefined) return `no consumer declares the event ${stray.type}`
  for (const { type, payload } of events) cluster.append(type, payload)
  const first = await cluster.deliver()
  const second = await cluster.restart().deliver()
  const isRepeated = (name: string): boolean =>
    second[name]?.some(({ index }) => first[name]?.some(event => event.index === index)) === true
  const repeating = consumes.find(({ name, resumes }) => resumes && isRepeated(name))
  if (repeating === undefined) return null
  return `consumer ${repeating.name} applies events twice: resume does not return the position of the last one`
}

/**
 * Run the checks for the parts that a role has.
 *
 * @param timeoutMs - time for the role to settle or to stop
 * @returns one finding for each check and sample, in order
 */
export async function conform(role: Role, timeoutMs = TIMEOUT_MS): Promise<readonly Finding[]> {
  const findings: Finding[] = []
  for (const [at, sample] of role.samples.entries()) {
    let isFailing = false
    for (const [check, run] of checksFor(role, sample)) {
      if (isFailing && !NEED_NO_SUCCESS.includes(check)) {
        findings.push({ check, sample: at, ok: false, reason: 'it does not settle' })
        continue
      }
      const finding = await run(role, sample, timeoutMs).then(
        flaw => ({ check, sample: at, ok: flaw === null, ...reasonOf(flaw) }),
        (error: unknown) => failedCheck(check, at, error)
      )
      isFailing ||= run === settles && !finding.ok
      findings.push(finding)
    }
  }
  return findings
}

const reasonOf = (flaw: Flaw): Pick<Finding, 'reason' | 'details'> =>
  typeof flaw === 'string' ? { reason: flaw } : (flaw ?? { reason: '' })

/** The last error of `reconcile`, with the line that threw it. */
function lastFailure({ said }: Harness, what: string): Flaw {
  const last = said.findLast(one => one.type === 'failed')
  if (last === undefined) return `${what}: it does not return`
  const { message, at, stack } = last
  return { reason: `${what}: ${message}${at === undefined ? '' : ` (${at})`}`, ...(stack && { details: stack }) }
}

/** A role may write files while it stops, so a check waits for that. One that takes longer is abandoned. */
const ABANDONED_MS = 1_000

async function withHarness(
  role: Role,
  { config = {}, secrets = {} }: Sample,
  check: (cluster: Harness) => Promise<Flaw>
): Promise<Flaw> {
  const cluster = new Harness(role, { config, secrets })
  try {
    return await check(cluster)
  } finally {
    await finishesWithin(Promise.allSettled([cluster.stop()]), ABANDONED_MS)
  }
}

async function finishesWithin(work: Promise<unknown>, timeoutMs: number): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<false>(resolve => {
    timer = setTimeout(() => resolve(false), timeoutMs)
  })
  return await Promise.race([work.then(() => true), late]).finally(() => clearTimeout(timer))
}

const stateOf = (state: Partial<RoleState>): RoleState => ({
  self: { id: '12D3KooWa', name: 'a' },
  members: [],
  resources: [],
  feeds: [],
  degraded: false,
  ...structuredClone(state)
})

function deepFreeze<Value>(value: Value): Value {
  if (typeof value === 'object' && value !== null) {
    for (const field of Object.values(value)) deepFreeze(field)
    Object.freeze(value)
  }
  return value
}
