/**
 * What only voters know, and `why` and `hivemind-lite` need on every node: the history of problems, which each voter
 * keeps in a file, and the instances of services.
 */
import { join } from 'node:path'
import { type LiteInstance, type LiteServices, liteInstance } from '@hivemind/api/health'
import type { NodeId } from '@hivemind/base'
import { isReplica } from '@hivemind/feed'
import { isDegraded } from '@hivemind/kernel'
import type { ClusterProblem } from '@hivemind/role/protocol'
import { readIfAny, replaceFile } from '@hivemind/system'
import { chunksOf } from '../calls/dispatcher.ts'
import type { Handlers, Values } from '../calls/table.ts'
import { otherVoters, readFromVoters } from '../calls/voters.ts'
import { SERVICES_TOPIC } from '../facts/topics.ts'
import type { AgentContext } from '../runtime/runtime.ts'
import { type EndedEpisode, type Episode, episodesIn, hasEnded, mergeHistories, recorded } from './problem-history.ts'
import type { Registration } from './targets.ts'

const ANSWER_MS = 3_000
const INSTANCES_MAX = 50_000

const waitMsOf = (deadlineMs: number): number => Math.ceil(Math.min(ANSWER_MS, deadlineMs / 4))

export class VoterRecords {
  readonly #agent: AgentContext
  readonly #file: string
  readonly #isInformed: () => boolean
  #history: readonly Episode[]
  #saved = '[]'
  #isSaving = false

  /** @param isInformed - whether this node has had the time and the peers to collect the facts of all nodes */
  constructor(agent: AgentContext, isInformed: () => boolean) {
    this.#isInformed = isInformed
    this.#agent = agent
    this.#file = join(agent.dataDirectory, 'problem-history.json')
    this.#history = this.#load()
  }

  readonly handlers: Handlers<'problem-history' | 'registrations' | 'service-instances'> = {
    'problem-history': since => this.#since(since ?? 0),
    registrations: async () => await this.#storedRegistrations(),
    'service-instances': () => this.#instanceFrames()
  }

  /** Never rejects. @param mayEnd - false while the list may lack problems */
  async record(listed: readonly ClusterProblem[], mayEnd: boolean): Promise<void> {
    this.#history = recorded(this.#history, listed, this.#agent.runtime.wallClock.now(), mayEnd)
    await this.#save()
  }

  /** The problems that have ended since a time, the latest first. It is `complete` if a voter has told them. */
  async ended(since: number, deadlineMs: number): Promise<{ ended: readonly EndedEpisode[]; complete: boolean }> {
    const { kernel, runtime, calls } = this.#agent
    const signal = AbortSignal.timeout(waitMsOf(deadlineMs))
    const asked = this.#otherVoters().map(id => calls.ask(id, 'problem-history', since, signal).catch(() => null))
    const answers = (await Promise.all(asked)).filter(answer => answer !== null)
    const own = isReplica(kernel.feed) ? [this.#since(since)] : []
    const ended = mergeHistories([...own, ...answers.map(episodesIn)].flat(), runtime.wallClock.now())
    return { ended, complete: own.length + answers.length > 0 }
  }

  /** @returns null if no voter answers */
  async registrations(deadlineMs: number): Promise<readonly Registration[] | null> {
    if (isReplica(this.#agent.kernel.feed)) return await this.#storedRegistrations()
    const answer = await readFromVoters(
      this.#otherVoters(),
      { hedgeMs: 0, waitMs: waitMsOf(deadlineMs) },
      async (id, signal) => await this.#agent.calls.ask(id, 'registrations', null, signal)
    )
    return (
      answer
        ?.map(one => Object(one))
        .map(({ service, node, id }) => ({
          service: String(service),
          node: String(node),
          ...(id !== undefined && { id: String(id) })
        })) ?? null
    )
  }

  /** Asks one voter, and the next if that fails or is slow. Without an answer, it lists this node's instances. */
  async instances(deadlineMs: number): Promise<LiteServices> {
    const { feed } = this.#agent.kernel
    if (isReplica(feed)) return { items: await this.#storedInstances(), complete: this.#isInformed() }
    const times = { hedgeMs: deadlineMs / 2, waitMs: deadlineMs }
    return (
      (await readFromVoters(this.#otherVoters(), times, this.#instancesFrom.bind(this))) ?? {
        items: await this.#storedInstances(),
        complete: false
      }
    )
  }

  async #instancesFrom(voter: NodeId, signal: AbortSignal): Promise<LiteServices> {
    const items: LiteInstance[] = []
    for await (const frame of this.#agent.calls.stream(voter, 'service-instances', null, signal)) {
      if (frame === 'complete') return { items, complete: true }
      if (items.length >= INSTANCES_MAX) break
      items.push(...frame.map(one => liteInstance(Object(one))))
    }
    return { items, complete: false }
  }

  async *#instanceFrames(): Values<'service-instances'> {
    const isComplete = this.#isInformed()
    yield* chunksOf(await this.#storedInstances())
    if (isComplete) yield 'complete'
  }

  async #storedInstances(): Promise<readonly LiteInstance[]> {
    const { control, topics } = this.#agent.kernel
    const published = topics.get(SERVICES_TOPIC)?.stored
    if (published === undefined) return []
    return (await import('./services/instances.ts')).instancesIn(control, published).map(liteInstance)
  }

  async #storedRegistrations(): Promise<readonly Registration[]> {
    return (await import('./targets.ts')).registrationsIn(this.#agent.kernel)
  }

  #since(since: number): readonly Episode[] {
    return this.#history.filter(({ endedAt = Infinity }) => endedAt >= since)
  }

  #load(): readonly Episode[] {
    try {
      return episodesIn(JSON.parse(readIfAny(this.#file) ?? '[]') as unknown[]).map(one =>
        hasEnded(one) ? one : { ...one, isUnseen: true }
      )
    } catch (error) {
      this.#agent.log.warn({ error: String(error) }, 'cannot read the problem history; starting a new one')
      return []
    }
  }

  /** If the disk is full or hangs, the history stays in memory, and the next check tries again. */
  async #save(): Promise<void> {
    const text = JSON.stringify(this.#history)
    if (text === this.#saved || this.#isSaving) return
    this.#isSaving = true
    this.#saved = await replaceFile(this.#file, text).then(
      () => text,
      () => this.#saved
    )
    this.#isSaving = false
  }

  /** Without a quorum, the log does not tell which voters are down. */
  #otherVoters(): readonly NodeId[] {
    const { kernel } = this.#agent
    return isDegraded(kernel) ? otherVoters(kernel, id => kernel.open.has(id)) : otherVoters(kernel)
  }
}
