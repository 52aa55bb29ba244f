/**
 * What only voters know, and `why` and `hivemind-lite` need on every node: the history of problems, which each voter
 * keeps in a file, and the instances of services.
 *
 * The calls between agents in this file only read, so every member may send them.
 */
import { join } from 'node:path'
import { type LiteInstance, type LiteServices, liteInstance } from '@hivemind/api/health'
import type { NodeId } from '@hivemind/base'
import { isUnreachable } from '@hivemind/control'
import { isReplica } from '@hivemind/feed'
import { isDegraded } from '@hivemind/kernel'
import type { ClusterProblem } from '@hivemind/role/protocol'
import { readIfAny, replaceFile } from '@hivemind/system'
import type { CallHandler } from '../calls/peer-calls.ts'
import { SERVICES_TOPIC } from '../facts/topics.ts'
import type { AgentContext } from '../runtime/runtime.ts'
import { type EndedEpisode, type Episode, episodesIn, hasEnded, mergeHistories, recorded } from './problem-history.ts'
import type { Registration } from './targets.ts'

const ANSWER_MS = 3_000
/** Items in one frame, and in the whole answer of a voter. */
const ITEMS_MAX = { frame: 50, answer: 50_000 } as const
/** The last frame of a list of instances, unless the voter may lack some. */
const COMPLETE = 'complete'

export class VoterRecords {
  readonly #agent: AgentContext
  readonly #file: string
  readonly #isInformed: () => boolean
  #history: readonly Episode[]
  #saved = '[]'
  #isSaving = false

  /** @param isInformed - whether this node has had the time and the peers to collect the facts of all nodes */
  constructor (agent: AgentContext, isInformed: () => boolean) {
    this.#isInformed = isInformed
    this.#agent = agent
    this.#file = join(agent.dataDirectory, 'problem-history.json')
    this.#history = this.#load()
    agent.calls.handle('problem-history', since => framesOf(this.#since(Number(since))))
    agent.calls.handle('registrations', () => framesOf(this.#storedRegistrations()))
    agent.calls.handle('service-instances', () => this.#instanceFrames())
  }

  /** Never rejects. @param mayEnd - false while the list may lack problems */
  async record (listed: readonly ClusterProblem[], mayEnd: boolean): Promise<void> {
    this.#history = recorded(this.#history, listed, this.#agent.runtime.wallClock.now(), mayEnd)
    await this.#save()
  }

  /** The problems that have ended since a time, the latest first. It is `complete` if a voter has told them. */
  async ended (since: number, deadlineMs: number): Promise<{ ended: readonly EndedEpisode[], complete: boolean }> {
    const { kernel, runtime } = this.#agent
    const answers = await this.#askVoters('problem-history', since, deadlineMs)
    const own = isReplica(kernel.feed) ? [this.#since(since)] : []
    const ended = mergeHistories([...own, ...answers.map(episodesIn)].flat(), runtime.wallClock.now())
    return { ended, complete: own.length + answers.length > 0 }
  }

  /** @returns null if no voter answers */
  async registrations (deadlineMs: number): Promise<readonly Registration[] | null> {
    if (isReplica(this.#agent.kernel.feed)) return await this.#storedRegistrations()
    const [answer] = await this.#askVoters('registrations', null, deadlineMs)
    return answer?.map(one => Object(one)).map(({ service, node, id }) =>
      ({ service: String(service), node: String(node), ...id !== undefined && { id: String(id) } })) ?? null
  }

  /** Asks one voter, and the next only if that fails. Without an answer, it lists the instances that this node has. */
  async instances (deadlineMs: number): Promise<LiteServices> {
    const { feed, open } = this.#agent.kernel
    if (isReplica(feed)) return { items: await this.#storedInstances(), complete: this.#isInformed() }
    const endMs = performance.now() + deadlineMs
    for (const id of this.#otherVoters().toSorted((one, other) => Number(open.has(other)) - Number(open.has(one)))) {
      const waitMs = Math.ceil(Math.min(deadlineMs / 2, endMs - performance.now()))
      if (waitMs <= 0) break
      const answer = await this.#instancesFrom(id, AbortSignal.timeout(waitMs)).catch(() => null)
      if (answer !== null) return answer
    }
    return { items: await this.#storedInstances(), complete: false }
  }

  async #instancesFrom (voter: NodeId, signal: AbortSignal): Promise<LiteServices> {
    const items: LiteInstance[] = []
    for await (const frame of this.#agent.calls.call(voter, 'service-instances', null, signal)) {
      if (frame === COMPLETE) return { items, complete: true }
      if (items.length >= ITEMS_MAX.answer) break
      items.push(...(frame as unknown[]).map(one => liteInstance(Object(one))))
    }
    return { items, complete: false }
  }

  async * #instanceFrames (): ReturnType<CallHandler> {
    const isComplete = this.#isInformed()
    yield * framesOf(this.#storedInstances())
    if (isComplete) yield COMPLETE
  }

  async #storedInstances (): Promise<readonly LiteInstance[]> {
    const { control, topics } = this.#agent.kernel
    const published = topics.get(SERVICES_TOPIC)?.stored
    if (published === undefined) return []
    return (await import('./services/instances.ts')).instancesIn(control, published).map(liteInstance)
  }

  async #storedRegistrations (): Promise<readonly Registration[]> {
    return (await import('./targets.ts')).registrationsIn(this.#agent.kernel)
  }

  #since (since: number): readonly Episode[] {
    return this.#history.filter(({ endedAt = Infinity }) => endedAt >= since)
  }

  #load (): readonly Episode[] {
    try {
      return episodesIn(JSON.parse(readIfAny(this.#file) ?? '[]') as unknown[])
        .map(one => hasEnded(one) ? one : { ...one, isUnseen: true })
    } catch (error) {
      this.#agent.log.warn({ error: String(error) }, 'cannot read the history of problems; beginning a new one')
      return []
    }
  }

  /** If the disk is full or hangs, the history stays in memory, and the next check tries again. */
  async #save (): Promise<void> {
    const text = JSON.stringify(this.#history)
    if (text === this.#saved || this.#isSaving) return
    this.#isSaving = true
    this.#saved = await replaceFile(this.#file, text).then(() => text, () => this.#saved)
    this.#isSaving = false
  }

  /** The other voters that may answer. */
  #otherVoters (): readonly NodeId[] {
    const { kernel } = this.#agent
    // Without a quorum, the log does not tell which voters are down.
    const mayAnswer = (id: NodeId): boolean =>
      isDegraded(kernel) ? kernel.open.has(id) : !isUnreachable(kernel.control, id)
    return kernel.control.voters.filter(id => id !== kernel.self && mayAnswer(id))
  }

  /** @returns the answers of the other voters that come in time */
  async #askVoters (name: string, input: unknown, deadlineMs: number): Promise<ReadonlyArray<readonly unknown[]>> {
    const { calls } = this.#agent
    const signal = AbortSignal.timeout(Math.ceil(Math.min(ANSWER_MS, deadlineMs / 4)))
    const answers = await Promise.allSettled(this.#otherVoters().map(async id => {
      const items: unknown[] = []
      for await (const frame of calls.call(id, name, input, signal))
        if (items.push(...frame as unknown[]) >= ITEMS_MAX.answer) break
      return items
    }))
    return answers.flatMap(answer => answer.status === 'fulfilled' ? [answer.value] : [])
  }
}

async function * framesOf (given: readonly unknown[] | Promise<readonly unknown[]>): ReturnType<CallHandler> {
  const items = await given
  for (let at = 0; at < items.length; at += ITEMS_MAX.frame) yield items.slice(at, at + ITEMS_MAX.frame)
}
