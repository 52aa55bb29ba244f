/**
 * This node's part in a rolling update. On its turn it reports to the log whether the new version is ready, is no worse
 * than the old one, and has its service instances admitted by the balancers. The next turn follows from the applied
 * state, so there is nothing to resume when the leader or a node fails.
 *
 * Without a balancer or a test, admission does not delay the update. An instance that answers 503 or refuses
 * connections counts as still starting, and gets requests meanwhile if it has kept its address. An instance that a
 * balancer ejected during its restart delays the update by up to 35 seconds.
 */
import { LIMITS, type NodeId } from '@hivemind/base'
import { type Control, consumerAt, type EntryBodies, holdersOf, type Role, roleAt } from '@hivemind/control'
import {
  ADMISSION,
  type Admission,
  type AdmissionInput,
  FOR_UPDATE,
  LIST_PROBLEMS,
  oneLine,
  parseProblems
} from '@hivemind/role/protocol'
import { draftOf } from '../calls/drafts.ts'
import { RunningTime } from '../os/time.ts'
import type { LocalRoleStatus } from './process/local-status.ts'
import type { NodeServices } from './process/node-services.ts'
import { updateSubject, updateSummary, type Withhold } from './process/withheld-errors.ts'
import type { RoleAsk } from './reach/handlers.ts'
import type { RoleReach } from './reach/role-reach.ts'
import type { ReportingRole } from './role-reports.ts'
import { ConsumerCheck } from './supervision/consumer-check.ts'
import { type AskProblems, RegressionCheck } from './supervision/regression-check.ts'

type RollingUpdateOptions = AdmissionOptions & Pick<NodeServices, 'self' | 'request'> & { readonly withhold: Withhold }

/** The local process of a role, and the revision that it runs. */
export interface SupervisedRole extends Pick<ReportingRole, 'localStatus' | 'ask'> {
  readonly revision: number
}

/** This node's turn in the update of a role to a revision. */
interface Turn {
  readonly role: string
  readonly revision: number
  readonly beganMs: number
  /** The comparison with the old version; null if that did not work here, and absent until that is known. */
  regression?: RegressionCheck | null
  /** The same comparison for its consumers; absent if the old version did not work here. */
  consumers?: ConsumerCheck
  /** The admission check, which begins when the new version is ready. */
  trial?: AdmissionTrial
  /** Whether the wait for the consumers that the new version lacks is over. */
  hasDrained?: boolean
}

/** A new version that is not ready by then has failed. */
const READY_MS_MAX = 60_000
/** A new version that exits this often in a row has failed. */
const CRASHES_MAX = 3
const REPORT_MS = 10_000
/** After a failed attempt, the old version may still be starting. It gets this long, so that it can be compared. */
const RETURN_MS_MAX = 10_000
const DRAIN_MS_MAX = 10_000
/** The parts of a merge must meet at one entry, or the merged consumer waits for an admin. */
const MERGE_MS_MAX = 40_000
const PROBLEMS_MS = 3_000

export class RollingUpdate {
  readonly #options: RollingUpdateOptions
  readonly #time: RunningTime
  /** The turns of this node, by role and revision. */
  readonly #turns = new Map<string, Turn>()
  readonly #reporting = new Set<string>()

  /** @param reconcilesEveryMs - how often `reconcile` is called at least */
  constructor(options: RollingUpdateOptions, reconcilesEveryMs: number) {
    this.#options = options
    this.#time = new RunningTime(reconcilesEveryMs)
  }

  /**
   * The version that this node should run now.
   *
   * On its turn, the old one stays until it has told its problems, and the consumers that hand over have caught up.
   */
  versionToRun(role: Role, supervised: SupervisedRole | undefined): Role {
    const { id, update } = role
    const next = roleAt(role, this.#options.self.id)
    if (update?.turn !== this.#options.self.id) return next
    const turn = this.#turnOf(id, update.revision)
    if (turn.regression === undefined && supervised !== undefined) {
      const status = supervised.localStatus()
      if (isStarting(status) && this.#time.ms - turn.beganMs < RETURN_MS_MAX) return role
      if (status.state === 'ready') turn.regression = new RegressionCheck(problemsOf(supervised))
    }
    turn.regression ??= null
    if (turn.regression !== null && supervised?.revision === role.revision) {
      const { state, consumers = [] } = supervised.localStatus()
      if (state === 'ready') turn.consumers = new ConsumerCheck(consumers)
    }
    turn.hasDrained ||= !this.#isDraining(role, supervised, this.#time.ms - turn.beganMs)
    return turn.regression?.needsOldVersion === true || !turn.hasDrained ? role : next
  }

  /** The old code reads on to the entry of this turn, where the parts of a split or a merge change together. */
  #isDraining(role: Role, supervised: SupervisedRole | undefined, waitedMs: number): boolean {
    const { control, self } = this.#options
    if (role.consumes === undefined) return false
    const recordOf = (name: string) => consumerAt(control(), role, name, self.id)
    const merges = role.update?.to.consumes?.some(({ name }) => (recordOf(name)?.succession?.from.length ?? 0) > 1)
    if (waitedMs >= (merges ? MERGE_MS_MAX : DRAIN_MS_MAX)) return false
    return (supervised?.localStatus().consumers ?? []).some(({ name, state, index }) => {
      const { retirement, switchedIndex = retirement?.index ?? 0 } = recordOf(name) ?? {}
      const last = Math.min(retirement?.index ?? switchedIndex, switchedIndex)
      return (state === 'running' || state === 'starting') && (index ?? 0) < last
    })
  }

  #turnOf(role: string, revision: number): Turn {
    const turn = this.#turns.get(keyOf(role, revision)) ?? { role, revision, beganMs: this.#time.ms }
    this.#turns.set(keyOf(role, revision), turn)
    return turn
  }

  /** Report what is known by now. A report that found no leader is repeated by a later call. */
  reconcile(roles: Iterable<Role>, supervised: (role: string) => SupervisedRole | undefined): void {
    const turns = new Set<string>()
    for (const { id, update } of roles) {
      if (update?.turn !== this.#options.self.id) continue
      const key = keyOf(id, update.revision)
      const turn = this.#turnOf(id, update.revision)
      turns.add(key)
      const problem = this.#problemOf(turn, supervised(id))
      if (problem !== null && !this.#reporting.has(key)) void this.#report(key, turn, problem)
    }
    for (const key of this.#turns.keys()) if (!turns.has(key)) this.#turns.delete(key)
  }

  /** Why the new version does not work; empty when it does, null while that is unknown. */
  #problemOf(turn: Turn, role: SupervisedRole | undefined): string | null {
    const now = this.#time.ms
    const status = role?.revision === turn.revision ? role.localStatus(true) : null
    if (status?.state === 'ready' && status.problem === '') {
      turn.trial ??= new AdmissionTrial(async waitedMs => await askAdmission(this.#options, turn.role, waitedMs), now)
      const verdicts = [
        turn.regression ? turn.regression.problem(now) : '',
        turn.consumers ? turn.consumers.problem(status.consumers ?? [], now) : '',
        turn.trial.problem(now)
      ]
      return verdicts.find(Boolean) ?? (verdicts.includes(null) ? null : '')
    }
    // A failure of the health check makes a role that was ready fail, and need not wait for the time limit.
    const worse = status?.state === 'failing' && turn.trial !== undefined ? turn.regression?.problem(now) : null
    if (worse) return worse
    // A ready role has a problem if it cannot use the new settings.
    if (status?.state === 'ready') return status.problem
    if (status?.state === 'refused') return status.problem
    const reason = status === null ? 'it did not start' : status.problem || status.lastEnd || `it is ${status.state}`
    if (status !== null && status.crashes >= CRASHES_MAX)
      return `it exited ${status.crashes} times: ${[reason, ...status.words].join('; ')}`
    return now - turn.beganMs < READY_MS_MAX ? null : `it was not ready after ${READY_MS_MAX / 1_000} s: ${reason}`
  }

  async #report(key: string, { role, revision, trial }: Turn, found: string): Promise<void> {
    this.#reporting.add(key)
    const { self, request, withhold } = this.#options
    // The verdict of a balancer has no words of the role.
    const summary =
      trial !== undefined && trial.reason !== '' && found.endsWith(trial.reason) ? found : updateSummary(found)
    const problem = found === '' ? '' : withhold(role, updateSubject(revision), found, summary)
    const body: EntryBodies['role-update-reported'] = { role, member: self.id, revision, problem: truncate(problem) }
    const draft = draftOf('role-update-reported', body, { actor: `node:${self.name}`, reason: '' })
    await request({ type: 'propose', drafts: [draft] }, REPORT_MS)
    this.#reporting.delete(key) // The answer does not matter: the applied state shows whether the report arrived.
  }
}

const keyOf = (role: string, revision: number): string => `${role}@${revision}`

const isStarting = ({ state, problem, crashes }: LocalRoleStatus): boolean =>
  state !== 'ready' && problem === '' && crashes === 0

const problemsOf =
  (role: SupervisedRole): AskProblems =>
  async () =>
    await role
      .ask(LIST_PROBLEMS, FOR_UPDATE, true, PROBLEMS_MS)
      .then(parseProblems)
      .catch(() => null)

/** Cut at a whole character. */
const truncate = (text: string): string =>
  text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(LIMITS.taskProblemBytesMax)).read).toWellFormed()

export interface AdmissionOptions {
  readonly self: { readonly name: string }
  readonly control: () => Readonly<Control>
  readonly reach: () => Promise<Pick<RoleReach, 'askNode'>>
  /** The instances that a role of this node offers for traffic. */
  readonly offered: (role: string) => ReadonlyArray<Pick<AdmissionInput, 'service' | 'port'>>
}

/** The answer of one node of a balancer; `silent` if it gave none. */
export type Reply = Admission | { readonly state: 'silent'; readonly reason: string }

/** Longer than a test may take. */
const ANSWER_MS = 15_000

/** Ask each balancer once about each instance. Never rejects. @returns the worst answer */
export async function askAdmission(options: AdmissionOptions, role: string, waitedMs: number): Promise<Admission> {
  const control = options.control()
  const balancers = [...control.roles.values()].filter(({ performs }) => performs.includes(ADMISSION.capability))
  return worstOf(
    await Promise.all(
      options.offered(role).flatMap(instance =>
        balancers.map(async balancer => {
          const input = { ...instance, node: options.self.name, waitedMs }
          const replies = await Promise.all(
            holdersOf(control, balancer).map(async node => {
              const { state, reason } = await askNode(options, balancer.id, node, input)
              const who = `${balancer.id} on ${control.members.get(node)?.name ?? node}`
              return { state, reason: oneLine(`service ${instance.service}: ${reason} (${who})`) }
            })
          )
          return verdictOf(replies)
        })
      )
    )
  )
}

async function askNode({ reach }: AdmissionOptions, role: string, node: NodeId, input: AdmissionInput): Promise<Reply> {
  const request: RoleAsk = { role, ask: ADMISSION.ask, input, readsOnly: true, deadlineMs: ANSWER_MS }
  try {
    const parts = (await reach()).askNode(node, 'role-ask', request, ANSWER_MS, AbortSignal.timeout(ANSWER_MS))
    for await (const { part = {} } of parts) return ADMISSION.answer.parse('answer' in part ? part.answer : null)
    return { state: 'silent', reason: 'no answer' }
  } catch (error) {
    return { state: 'silent', reason: `no answer: ${(error as Error).message}` }
  }
}

const worstOf = (answers: readonly Admission[]): Admission =>
  answers.find(({ state }) => state === 'failed') ??
  answers.find(({ state }) => state === 'waiting') ?? { state: 'admitted', reason: '' }

/**
 * Combine the answers of a balancer's nodes. A silent node makes the update wait, unless another node says that the
 * service has no test.
 */
export function verdictOf(replies: readonly Reply[]): Admission {
  const isUntested = replies.some(({ state }) => state === 'untested')
  return worstOf(
    replies.map(({ state, reason }) => ({
      state: state !== 'silent' ? state : isUntested ? 'untested' : 'waiting',
      reason
    }))
  )
}

/** An instance that gets no traffic by then has failed. */
const ADMITTED_MS_MAX = 60_000
/** An instance also fails after this many failed tests in a row. */
const FAILURES_MAX = 3
const PAUSE_MS = 1_000

/**
 * Polls the balancers during this node's turn of an update, until they admit the instances or the update has failed.
 */
export class AdmissionTrial {
  readonly #ask: (waitedMs: number) => Promise<Admission>
  readonly #beganMs: number
  #nextMs = 0
  #failures = 0
  #last: Admission = { state: 'waiting', reason: 'no balancer has answered' }

  constructor(ask: (waitedMs: number) => Promise<Admission>, nowMs: number) {
    this.#ask = ask
    this.#beganMs = nowMs
  }

  /** Why the balancers have not admitted the instances, by their last answer. */
  get reason(): string {
    return this.#last.reason
  }

  /** Ask again if that is due. @returns why the update must stop; empty when it can go on, null while unknown */
  problem(nowMs: number): string | null {
    const { state, reason } = this.#last
    const waitedMs = nowMs - this.#beganMs
    if (state === 'admitted' || state === 'untested') return ''
    if (this.#failures >= FAILURES_MAX) return reason
    if (waitedMs >= ADMITTED_MS_MAX) return `it got no traffic in ${ADMITTED_MS_MAX / 1_000} s: ${reason}`
    if (nowMs >= this.#nextMs) void this.#repeat(waitedMs, nowMs)
    return null
  }

  async #repeat(waitedMs: number, nowMs: number): Promise<void> {
    this.#nextMs = Number.POSITIVE_INFINITY
    this.#last = await this.#ask(waitedMs)
    this.#failures = this.#last.state === 'failed' ? this.#failures + 1 : 0
    this.#nextMs = nowMs + PAUSE_MS
  }
}
