/**
 * Writes of a role, sent to the leader under the fence that the role believes it has.
 *
 * The answer to a write is held back until the role's process was sent the state that contains it.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { type ErrorDetails, HivemindError, type Numbering, storedReason } from '@hivemind/base'
import {
  checkNumberCounts,
  checkWriter,
  type Draft,
  type EntryBodies,
  errorFromCode,
  precheck
} from '@hivemind/control'
import type { Answer, ProposeResult } from '@hivemind/kernel'
import {
  BATCH_MAX,
  type BatchAnswer,
  batchInput,
  type FromAgent,
  type FromRole,
  type RequestOutput
} from '@hivemind/role/protocol'
import PQueue from 'p-queue'
import { checkRoleWrite } from '../../admission/events.ts'
import { roleSpaceError } from '../../admission/reserves.ts'
import { actorFor } from '../../audit/actors.ts'
import { AppendQueue } from '../../events/append-queue.ts'
import { explainError } from '../code/manifest-changes.ts'
import type { NodeServices } from '../process/node-services.ts'
import { isKnownRepetition } from './high-water-marks.ts'
import type { RoleRequestHandler, ViewRequestName } from './role-requests.ts'

/** Unanswered writes of one role. */
const PROPOSALS_MAX = 64
const BATCHES_MAX = 4
const PROPOSAL_MS = 10_000
const SPACE_RETRY_MS = 1_000
const REFRESH_MS = 5_000
/** A node that is further behind than that is overloaded or cut off. */
const VIEW_MS = 10_000

/** The kinds that a role's code has imported from the SDK. They are checked even before their owner is enabled. */
export type ImportedKinds = readonly string[]

/** Other roles must agree to some writes; see `inspection/checked-writes.ts`. */
export interface WriteChecks {
  needsCheck(draft: Draft, imported: ImportedKinds): boolean
  /** Check a write, and send it if it passes. */
  write(draft: Draft, imported: ImportedKinds, send: () => Promise<Answer>): Promise<Answer>
  /** @returns why a write cannot be sent, judged by the state of this node; null if it can */
  check(draft: Draft, imported: ImportedKinds): Promise<ErrorDetails | null>
}

export interface WritingNode
  extends Pick<NodeServices, 'self' | 'request' | 'control' | 'events' | 'votersShortOfSpace'> {
  readonly checkedWrites: WriteChecks
}
type Proposal = FromRole & { readonly type: 'propose' }
type RoleRequest = FromRole & { readonly type: 'request' }
export type ProposalAnswer = Extract<FromAgent, { readonly type: 'answer' }>
/** The value is null if the request is refused. */
export type Reply<Name extends ViewRequestName> = Extract<FromAgent, { readonly type: 'reply' }> & {
  readonly value: RequestOutput<Name> | null
}
/** A request that waits until the role process has been sent the entry at `index`. */
interface Unseen {
  readonly index: number
  readonly end: (problem: string | null) => void
}

export class Proposals {
  /** As the present process has announced them. */
  importedKinds: ImportedKinds = []
  readonly #node: WritingNode
  readonly #isConsuming: () => boolean
  /** Keeps the order of the writes that wait for space, and of those after them. */
  readonly #awaitingSpace = new PQueue({ concurrency: 1 })
  readonly #queue = new AppendQueue()
  /** Resolves when the latest write that needs a check has been answered; null if it has. */
  #lastChecked: Promise<void> | null = null
  #pending = 0
  #pendingBatches = 0
  /** The process was sent the state of this index; `Infinity` while it is sent none, so that no write waits for it. */
  #sentIndex = Infinity
  readonly #unseen = new Set<Unseen>()

  /** @param isConsuming - whether the role is applying a batch of events */
  constructor(node: WritingNode, isConsuming: () => boolean = () => false) {
    this.#node = node
    this.#isConsuming = isConsuming
  }

  async propose(role: string, proposal: Proposal, send: (message: ProposalAnswer) => void): Promise<void> {
    const { id } = proposal
    const refuse = (code: string, message: string, changed?: ErrorDetails['changed']): void =>
      send({ type: 'answer', id, place: null, refusal: { code, message: message.slice(0, 4_000), changed } })
    if (this.#pending >= PROPOSALS_MAX)
      return refuse('HIVE_BUSY', `the role already has ${PROPOSALS_MAX} pending writes`)
    this.#pending++
    const answer = await this.#write([draftOf(this.#node.self, role, proposal)])
    const [result] = answer.type === 'proposed' ? answer.results : []
    const problem = result?.type === 'applied' ? await this.#untilSent(result.index) : null
    this.#pending--
    if (problem !== null) return refuse('HIVE_ROLE_BEHIND', problem)
    if (result?.type === 'applied') {
      const { index, term, epoch, txid } = result
      return send({ type: 'answer', id, place: { index, term, epoch, txid }, refusal: null })
    }
    const error = result?.error ?? (answer.type === 'refused' ? answer.error : null)
    refuse(
      error?.code ?? 'HIVE_ROLE_PROTOCOL',
      error?.message ?? 'the leader did not respond',
      error?.changed ?? 'unknown'
    )
  }

  /** Write several facts in one request to the leader. The answer has the position or the error of each. */
  async proposeAll(role: string, request: RoleRequest, send: (message: Reply<'propose-all'>) => void): Promise<void> {
    const { id, input } = request
    const refuse = ({ code, message, changed }: Pick<ErrorDetails, 'code' | 'message' | 'changed'>): void =>
      send({ type: 'reply', id, value: null, refusal: { code, message: message.slice(0, 4_000), changed } })
    const { data } = batchInput.safeParse(input)
    if (data === undefined)
      return refuse(errorFromCode('HIVE_ROLE_PROTOCOL', `expected up to ${BATCH_MAX} facts and their cause`))
    if (this.#pendingBatches === BATCHES_MAX)
      return refuse(errorFromCode('HIVE_BUSY', `the role already has ${BATCHES_MAX} pending batches of writes`))
    this.#pendingBatches++
    const drafts = data.facts.map(({ cause = data.cause, reason, once, ...fact }) =>
      draftOf(this.#node.self, role, { ...request, fact, cause, reason: request.reason || reason }, once)
    )
    const repetitions = new Set(
      drafts.filter(draft => isNumbered(draft) && isKnownRepetition(this.#node.control(), draft))
    )
    const answer = await this.#write(drafts.filter(draft => !repetitions.has(draft)))
    const results = answer.type === 'proposed' ? answer.results : []
    const last = Math.max(0, ...results.map(result => (result.type === 'applied' ? result.index : 0)))
    const problem = await this.#untilSent(last)
    this.#pendingBatches--
    if (answer.type === 'refused') return refuse(answer.error)
    if (problem !== null) return refuse({ code: 'HIVE_ROLE_BEHIND', message: problem, changed: 'unknown' })
    const written = results.values()
    const value = drafts.map(draft => this.#answerTo(draft, repetitions.has(draft) ? undefined : written.next().value))
    send({ type: 'reply', id, value, refusal: null })
  }

  /** @param result - undefined for a repetition that was not sent */
  #answerTo(draft: Draft, result: ProposeResult | undefined): BatchAnswer[number] {
    if (result === undefined) return { index: this.#node.control().appliedIndex, term: 0, epoch: 0, repeated: true }
    if (result.type === 'refused')
      return { code: result.error.code, message: result.error.message.slice(0, 1_000), changed: result.error.changed }
    const { index, term, epoch, txid } = result
    // The leader also says `repeated` when only this agent has sent the request twice.
    const isRepeated = result.repeated === true && isNumbered(draft) && this.#node.events.outcomeOf(index) !== null
    return { index, term, epoch, txid, ...(isRepeated && { repeated: true }) }
  }

  /** Later writes wait for one that is being checked, so that the log gets them in their order. */
  async #write(drafts: readonly Draft[]): Promise<Answer> {
    const earlier = this.#lastChecked
    if (!drafts.some(draft => this.#node.checkedWrites.needsCheck(draft, this.importedKinds))) {
      if (earlier !== null) await earlier
      return await this.#writeTogether(drafts)
    }
    const { promise: turn, resolve: endTurn } = Promise.withResolvers<void>()
    this.#lastChecked = turn
    try {
      await earlier
      return await this.#writeInParts(drafts)
    } finally {
      if (this.#lastChecked === turn) this.#lastChecked = null
      endTurn()
    }
  }

  /** A draft that needs a check is sent alone, so that the check sees the drafts before it. */
  async #writeInParts(drafts: readonly Draft[]): Promise<Answer> {
    const { checkedWrites } = this.#node
    const results: ProposeResult[] = []
    while (results.length < drafts.length) {
      const left = drafts.slice(results.length)
      const checkedAt = left.findIndex(draft => checkedWrites.needsCheck(draft, this.importedKinds))
      const part = checkedAt === -1 ? left : left.slice(0, Math.max(1, checkedAt))
      const send = async (): Promise<Answer> => await this.#writeTogether(part)
      const answer = await (checkedAt === 0 ? checkedWrites.write(part[0] as Draft, this.importedKinds, send) : send())
      if (answer.type === 'proposed') results.push(...answer.results)
      else if (answer.type === 'refused' && results.length > 0) results.push(...left.map(() => answer))
      else return answer
    }
    return { type: 'proposed', results }
  }

  /** A draft that fits into no entry is refused here, because no frame could carry it to the leader. */
  async #writeTogether(drafts: readonly Draft[]): Promise<Answer> {
    const numbered = drafts.find(isNumbered)?.body as EntryBodies['role-wrote'] | undefined
    const error = numbered && checkNumberCounts(this.#node.control(), numbered) // An earlier leader would not check.
    if (error) return { type: 'refused', error }
    const sizes = drafts.map(checkRoleWrite)
    const fitting = drafts.filter((_, at) => typeof sizes[at] === 'number')
    const bytes = sizes.filter(size => typeof size === 'number').reduce((sum, size) => sum + size, 0)
    const answer: Answer =
      fitting.length === 0 ? { type: 'proposed', results: [] } : await this.#sendIfSpace(fitting, bytes)
    if (answer.type !== 'proposed') return answer
    const results = [...answer.results]
    for (const [at, error] of sizes.entries())
      if (typeof error !== 'number') results.splice(at, 0, { type: 'refused', error })
    return { type: 'proposed', results }
  }

  /** The writes for a batch wait for space, because a handler that fails would repeat what it has done before. */
  async #sendIfSpace(drafts: readonly Draft[], bytes: number): Promise<Answer> {
    /** @returns null if the write must wait */
    const attempt = async (): Promise<Answer | null> => {
      const error = this.#isConsuming() ? null : roleSpaceError(this.#node, this.#node.control(), drafts)
      const answer: Answer = error === null ? await this.#sendInTurn(drafts, bytes) : { type: 'refused', error }
      return lacksSpace(answer) && this.#isConsuming() ? null : answer
    }
    const first = this.#awaitingSpace.pending === 0 ? await attempt() : null
    if (first !== null) return first
    return await this.#awaitingSpace.add(async () => {
      for (; ; await delay(SPACE_RETRY_MS, null, { ref: false })) {
        const answer = await attempt()
        if (answer !== null) return answer
      }
    })
  }

  async #sendInTurn(drafts: readonly Draft[], bytes: number): Promise<Answer> {
    try {
      return await this.#queue.run({ events: drafts.length, bytes }, PROPOSAL_MS, (leftMs, release) =>
        this.#node.request({ type: 'propose', drafts }, leftMs).finally(release)
      )
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
      return { type: 'refused', error: error.details }
    }
  }

  /** Answer when the process was sent everything that is committed now. */
  async refresh({ id }: RoleRequest, send: (message: Reply<'refresh'>) => void): Promise<void> {
    const answer = await this.#node.request({ type: 'read-index' }, REFRESH_MS)
    const problem = answer.type === 'read-index' ? await this.#untilSent(answer.index) : null
    const error =
      answer.type === 'refused'
        ? { code: answer.error.code, message: answer.error.message }
        : problem === null
          ? null
          : { code: 'HIVE_ROLE_BEHIND', message: problem }
    send({ type: 'reply', id, value: null, refusal: error })
  }

  /**
   * The process was sent the state of that index; `Infinity` when it stopped its work.
   *
   * @param degraded - whether there is no quorum, so that this node may never get later entries
   */
  sent(index: number, degraded = false): void {
    this.#sentIndex = index
    for (const one of this.#unseen) {
      if (one.index <= index) one.end(null)
      else if (degraded) one.end(`the write is entry ${one.index}, but this node lost the quorum at entry ${index}`)
    }
  }

  /** @returns why the process was not sent the state with that entry, or null */
  #untilSent(index: number): Promise<string | null> | null {
    if (index <= this.#sentIndex) return null
    return new Promise(resolve => {
      const end = (problem: string | null): void => {
        this.#unseen.delete(one)
        clearTimeout(timer)
        resolve(problem)
      }
      const one = { index, end }
      const timer = setTimeout(
        () => end(`the write is entry ${index}, but the role has only seen entry ${this.#sentIndex}`),
        VIEW_MS
      ).unref()
      this.#unseen.add(one)
    })
  }
}

const lacksSpace = (answer: Answer): boolean =>
  answer.type === 'refused' && answer.error.code === 'HIVE_LOW_SPACE' && answer.error.changed === 'no'

const isNumbered = ({ body }: Draft): boolean => 'once' in Object(body)

function draftOf(
  self: NodeServices['self'],
  role: string,
  { fence, fact, cause, author, reason = '' }: Omit<Proposal, 'type' | 'id'>,
  once?: Numbering
): Draft {
  return {
    type: 'role-wrote',
    version: 1,
    txid: randomBytes(16).toString('hex'),
    cause,
    reason: storedReason(reason),
    actor: actorFor(author, `role:${role}@${self.name}`),
    trace: '',
    session: '',
    sequence: 0,
    body: { role, member: self.id, fence, fact, ...(once && { once }) }
  }
}

/** Answers CHECK_REQUEST: checks each write of a dry run against the present state, as the leader would. */
export const checkWrites =
  ({ self, control }: NodeServices, checkedWrites: WriteChecks): RoleRequestHandler<'check-all'> =>
  async ({ role, fence }, input): Promise<BatchAnswer> => {
    const { facts, cause } = batchInput.parse(input)
    const answer: Array<BatchAnswer[number]> = []
    for (const { type, body } of facts) {
      const draft = draftOf(self, role.id, { fence, fact: { type, body }, cause })
      const size = checkRoleWrite(draft)
      const error =
        (typeof size === 'number' ? null : size) ??
        precheck(control(), draft) ??
        checkWriter(control(), self.id, draft) ??
        (await checkedWrites.check(draft, []))
      if (error === null) answer.push({ index: control().appliedIndex, term: 0, epoch: 0 })
      else {
        const { code, message } = explainError(control(), draft, error)
        answer.push({ code, message: message.slice(0, 1_000) })
      }
    }
    return answer
  }
