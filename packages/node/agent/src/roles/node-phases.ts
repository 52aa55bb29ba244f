/**
 * The setup and the teardown of this node. The log says which roles the node holds in each phase. This decides when the
 * preparing roles of a leaving node may clean up, and reports to the log how far each phase has come.
 */
import { isDeepStrictEqual } from 'node:util'
import { awaitedRoles, type Departure, type EntryBodies, type Role } from '@hivemind/control'
import { draftOf, proposeDraft } from '../calls/drafts.ts'
import type { NodeServices } from './process/node-services.ts'

/** A role that still runs on this node, or has not cleaned up. */
export interface RemainingRole extends Pick<Role, 'id' | 'holders' | 'prepares'> {
  /** Whether its cleanup has failed in the present attempt. It has stopped then, and is tried again. */
  readonly hasFailed: boolean
}

export interface TeardownProgress {
  /** Whether nothing serves any more, so that the preparing roles may take down what protects it. */
  readonly hasStopped: boolean
  /** The roles whose cleanup has failed; null until each has had its turn. */
  readonly failed: readonly string[] | null
}

/** Elected roles never hold up a teardown, because no other node may be able to take them. Pure. */
export function teardownProgress(remaining: readonly RemainingRole[], runsProcesses: boolean): TeardownProgress {
  const owing = remaining.filter(({ holders }) => holders === 0)
  const busy = owing.filter(({ hasFailed }) => !hasFailed)
  const hasStopped = !runsProcesses && busy.every(({ prepares }) => prepares)
  return { hasStopped, failed: hasStopped && busy.length === 0 ? owing.map(({ id }) => id).sort() : null }
}

export interface LocalRoles {
  readonly isReady: (role: string) => boolean
  /** Null until the node has caught up, and so knows which roles it has lost. */
  readonly remaining: () => readonly RemainingRole[] | null
  /** Forget the failures of cleanups, so that all are tried again at once. */
  readonly retryCleanups: () => void
}

type Node = Pick<NodeServices, 'self' | 'control' | 'request' | 'saveApplied' | 'runsProcesses'>

const WRITE_MS = 10_000
/** A report that is not applied here by then is written again. */
const REPEAT_MS = 2_000

export class NodePhases {
  readonly #node: Node
  readonly #roles: LocalRoles
  #wasPreparing = false
  /** The entry that began the present attempt at the teardown, and the last such entry that is safe on the disk. */
  #attempt = 0
  #savedAttempt = 0
  #isWriting = false
  #lastReport = { body: {}, repeatAtMs: 0 }
  /** Whether the node is leaving, and its preparing roles must not clean up yet. */
  holdsBackTeardown = false

  constructor(node: Node, roles: LocalRoles) {
    this.#node = node
    this.#roles = roles
  }

  /** Call this before the roles that the node has lost are removed. */
  update(): void {
    const { self, control, saveApplied } = this.#node
    const member = control().members.get(self.id)
    const { setup, departure } = member ?? {}
    // After a power cut, the node may have no quorum from which to learn again that it is prepared.
    if (this.#wasPreparing && setup === undefined) void saveApplied()
    this.#wasPreparing = setup !== undefined
    const role = awaitedRoles(control(), member).find(this.#roles.isReady)
    if (setup !== undefined && role !== undefined)
      this.#report('member-prepared', { member: self.id, role, since: setup.index })
    this.holdsBackTeardown = departure !== undefined && !this.#followTeardown(departure)
  }

  /** @returns whether the preparing roles may clean up */
  #followTeardown({ index: since, report }: Departure): boolean {
    const { self, saveApplied, runsProcesses } = this.#node
    if (this.#attempt !== since) {
      this.#attempt = since
      this.#roles.retryCleanups()
      // A node that has been torn down must not forget that it is leaving, or it would serve after a reboot.
      void saveApplied().then(() => {
        this.#savedAttempt = since
      })
    }
    const remaining = this.#roles.remaining()
    if (remaining === null || this.#savedAttempt !== since) return false
    const { hasStopped, failed } = teardownProgress(remaining, runsProcesses())
    if (failed !== null && !isDeepStrictEqual(report, { since, failed }))
      this.#report('member-torn-down', { member: self.id, since, failed })
    return hasStopped
  }

  #report<Type extends 'member-prepared' | 'member-torn-down'>(type: Type, body: EntryBodies[Type]): void {
    const { self, request } = this.#node
    const isRepeated = isDeepStrictEqual(body, this.#lastReport.body)
    if (this.#isWriting || (isRepeated && performance.now() < this.#lastReport.repeatAtMs)) return
    this.#isWriting = true
    const draft = draftOf(type, body, { actor: `node:${self.name}`, reason: '' })
    void proposeDraft(request, draft, WRITE_MS).then(() => {
      this.#isWriting = false
      this.#lastReport = { body, repeatAtMs: performance.now() + REPEAT_MS }
    })
  }
}
