/**
 * Whether the instances that an updated role offers on this node pass the tests of the balancers, and get traffic.
 *
 * Unknown is not zero: a balancer that the log has as reachable must answer, unless another one knows of no test.
 *
 * Without a balancer or a test, nothing waits. An instance that answers 503 or refuses connections counts as still
 * starting. One that keeps its address gets requests meanwhile. One that a balancer ejected during its restart delays
 * the update by up to 35 seconds.
 */
import { HivemindError, type NodeId } from '@hivemind/base'
import { type Control, holdersOf } from '@hivemind/control'
import { ADMISSION, type Admission, type AdmissionInput, oneLine } from '@hivemind/role/protocol'
import type { AnswerPart, RoleAsk } from './reach/answers.ts'
import type { RoleReach } from './reach/role-reach.ts'

export interface AdmissionNeeds {
  readonly self: { readonly name: string }
  readonly control: () => Readonly<Control>
  readonly reach: () => Promise<Pick<RoleReach, 'askNode'>>
  /** The instances that a role of this node offers for traffic. */
  readonly offered: (role: string) => ReadonlyArray<Pick<AdmissionInput, 'service' | 'port'>>
}

/** What one node of a balancer says. */
export type Reply = Admission | { readonly state: 'silent', readonly reason: string }

/** Longer than a test may take. */
const ANSWER_MS = 15_000

/** Ask each balancer once about each instance. Never rejects. @returns the worst answer */
export async function askAdmission (needs: AdmissionNeeds, role: string, waitedMs: number): Promise<Admission> {
  const control = needs.control()
  const balancers = [...control.roles.values()].filter(({ performs }) => performs.includes(ADMISSION.capability))
  return worstOf(await Promise.all(needs.offered(role).flatMap(instance => balancers.map(async balancer => {
    const input = { ...instance, node: needs.self.name, waitedMs }
    const replies = await Promise.all(holdersOf(control, balancer).map(async node => {
      const { state, reason } = await askNode(needs, balancer.id, node, input)
      const who = `${balancer.id} on ${control.members.get(node)?.name ?? node}`
      return { state, reason: oneLine(`service ${instance.service}: ${reason} (${who})`) }
    }))
    return verdictOf(replies)
  }))))
}

async function askNode ({ reach }: AdmissionNeeds, role: string, node: NodeId, input: AdmissionInput): Promise<Reply> {
  const request: RoleAsk = { role, ask: ADMISSION.ask, input, readsOnly: true, deadlineMs: ANSWER_MS }
  try {
    const parts = (await reach()).askNode<AnswerPart>(
      node,
      'role-ask',
      request,
      ANSWER_MS,
      AbortSignal.timeout(ANSWER_MS)
    )
    for await (const { part = {} } of parts) return ADMISSION.answer.parse('answer' in part ? part.answer : null)
    return { state: 'silent', reason: 'no answer' }
  } catch (error) {
    // The code of an earlier release has no such ask, and cannot object.
    if (error instanceof HivemindError && error.code === 'HIVE_ROLE_ASK') return { state: 'admitted', reason: '' }
    return { state: 'silent', reason: `no answer: ${(error as Error).message}` }
  }
}

const worstOf = (answers: readonly Admission[]): Admission =>
  answers.find(({ state }) => state === 'failed') ?? answers.find(({ state }) => state === 'waiting') ??
    { state: 'admitted', reason: '' }

/** What the nodes of one balancer say together. Pure. */
export function verdictOf (replies: readonly Reply[]): Admission {
  const isUntested = replies.some(({ state }) => state === 'untested')
  return worstOf(replies.map(({ state, reason }) =>
    ({ state: state !== 'silent' ? state : isUntested ? 'untested' : 'waiting', reason })))
}

/** An instance that gets no traffic by then has failed. */
const ADMITTED_MS_MAX = 60_000
/** So has one that answers wrongly this often in a row. */
const FAILURES_MAX = 3
const PAUSE_MS = 1_000

/** Repeats the question during one turn, until the answer is certain. */
export class AdmissionTrial {
  readonly #ask: (waitedMs: number) => Promise<Admission>
  readonly #beganMs: number
  #nextMs = 0
  #failures = 0
  #last: Admission = { state: 'waiting', reason: 'no balancer has answered' }

  constructor (ask: (waitedMs: number) => Promise<Admission>, nowMs: number) {
    this.#ask = ask
    this.#beganMs = nowMs
  }

  /** Ask again if that is due. @returns why the update must stop; empty when it can go on, null while unknown */
  problem (nowMs: number): string | null {
    const { state, reason } = this.#last
    const waitedMs = nowMs - this.#beganMs
    if (state === 'admitted' || state === 'untested') return ''
    if (this.#failures >= FAILURES_MAX) return reason
    if (waitedMs >= ADMITTED_MS_MAX) return `it got no traffic in ${ADMITTED_MS_MAX / 1_000} s: ${reason}`
    if (nowMs >= this.#nextMs) void this.#repeat(waitedMs, nowMs)
    return null
  }

  async #repeat (waitedMs: number, nowMs: number): Promise<void> {
    this.#nextMs = Number.POSITIVE_INFINITY
    this.#last = await this.#ask(waitedMs)
    this.#failures = this.#last.state === 'failed' ? this.#failures + 1 : 0
    this.#nextMs = nowMs + PAUSE_MS
  }
}
