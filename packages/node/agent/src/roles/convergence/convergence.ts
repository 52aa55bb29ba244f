/**
 * Waits until the reachable nodes and their roles have followed what a command has changed.
 *
 * It asks each node for its progress until that is enough. The nodes keep no state for this, and no call stays open.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { LaggingNode } from '@hivemind/api'
import { backoffMs, type NodeId } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import { type ClusterProblems, type NodeProgress, nodeProgress } from '@hivemind/role/protocol'
import { agentLag, awaitedNodes, type Goal, isAwaited, isUnproven, type Lag, movingFailures, roleLag } from './lag.ts'
import { sharedQuestion } from './progress.ts'

export interface ConvergenceOptions {
  readonly self: NodeId
  readonly control: () => Readonly<Control>
  readonly problems: () => Promise<ClusterProblems>
  /** Ask a node for its progress. The answer is unchecked. */
  readonly ask: (node: NodeId, signal: AbortSignal) => Promise<unknown>
}

/** Times are by `performance.now()`. */
export interface Wait {
  /** When the command sent its first change. */
  readonly beganMs: number
  readonly endMs: number
  /** The index of all that has been committed. */
  readonly committed: (deadlineMs: number) => Promise<number>
}

interface Outcome {
  readonly node: NodeId
  readonly lags: readonly Lag[]
  readonly progress: NodeProgress | null
}

const POLL_MS = 20
const POLL_MS_MAX = 200
/** Most nodes have followed after so many questions. Only then is it worth asking for the problems. */
const PATIENT_TRIES = 3
const ANSWER_MS = 3_000
/** The command has measured its time before its call travelled here. */
const TRAVEL_MS = 1_000

export class Convergence {
  readonly #options: ConvergenceOptions
  /** All commands share one call to each node, so that they cannot use up the calls between two agents. */
  readonly #questions = new Map<NodeId, () => Promise<NodeProgress>>()

  readonly #failingRoles = sharedQuestion(async () =>
    movingFailures(this.#options.control(), (await this.#options.problems()).problems)
  )

  constructor(options: ConvergenceOptions) {
    this.#options = options
  }

  /**
   * Roles answer a change with entries and services of their own, which other roles must follow. So a second round
   * waits for those.
   *
   * @returns what still lags @throws {HivemindError} as `committed`
   */
  async wait(wait: Wait): Promise<LaggingNode[]> {
    const { self, control } = this.#options
    for (const node of this.#questions.keys()) if (!control().members.has(node)) this.#questions.delete(node)
    const round = async (services: Goal['services']): Promise<readonly Outcome[]> => {
      const goal = { services, index: await wait.committed(Math.max(1, Math.round(wait.endMs - performance.now()))) }
      return await Promise.all(awaitedNodes(control(), self).map(async node => await this.#follow(node, goal, wait)))
    }
    const first = await round(new Map())
    const isLast = control().roles.size === 0 || performance.now() + POLL_MS_MAX >= wait.endMs
    const services = new Map(
      first.flatMap(({ node, progress }) => (progress?.published ? [[node, progress.published]] : []))
    )
    return (isLast ? first : await round(services)).flatMap(({ node, lags }) =>
      lags.map(lag => ({ node: control().members.get(node)?.name ?? node, ...lag }))
    )
  }

  async #follow(node: NodeId, goal: Goal, { beganMs, endMs }: Wait): Promise<Outcome> {
    const { control } = this.#options
    const late = delay(Math.max(0, endMs - performance.now()), 'late' as const, { ref: false })
    let first: { readonly roles: NodeProgress['roles']; readonly sinceMs: number } | undefined
    let failing: readonly string[] = []
    function lagsOf(progress: NodeProgress): readonly Lag[] {
      const services = new Map([...goal.services].filter(([origin]) => isAwaited(control(), origin)))
      const lag = agentLag(node, progress, { ...goal, services })
      if (lag !== null) return [lag]
      first ??= { roles: progress.roles, sinceMs: performance.now() - beganMs + TRAVEL_MS }
      const { roles, sinceMs } = first
      return progress.roles.flatMap(now => {
        const before = roles.find(({ role }) => role === now.role)
        const found = before && roleLag(before, now, sinceMs)
        if (!found) return []
        return isUnproven(now) && failing.includes(now.role) ? { ...found, cause: 'failing' as const } : found
      })
    }
    let outcome: Outcome = { node, lags: [{ cause: 'silent' }], progress: null }
    for (let tries = 1; isAwaited(control(), node); tries++) {
      const progress = await Promise.race([late, this.#ask(node).catch(() => null)])
      if (progress === 'late') return outcome
      outcome = { node, progress, lags: progress === null ? [{ cause: 'silent' }] : lagsOf(progress) }
      if (outcome.lags.every(({ cause }) => cause === 'failing')) return outcome
      if (tries === PATIENT_TRIES)
        void this.#failingRoles().then(roles => {
          failing = roles
        })
      await Promise.race([late, delay(backoffMs(tries, POLL_MS, POLL_MS_MAX))])
    }
    return { node, lags: [], progress: null }
  }

  #ask(node: NodeId): Promise<NodeProgress> {
    const question =
      this.#questions.get(node) ??
      sharedQuestion(async () => nodeProgress.parse(await this.#options.ask(node, AbortSignal.timeout(ANSWER_MS))))
    this.#questions.set(node, question)
    return question()
  }
}
