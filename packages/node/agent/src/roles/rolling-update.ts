/**
 * The node's part in a rolling update: when it is this node's turn, report to the log whether the new version works,
 * and whether balancers send traffic to the services that it offers.
 *
 * Whose turn is next follows from the applied state, so there is nothing to resume when the leader or a node fails.
 */
import { randomBytes } from 'node:crypto'
import { LIMITS, type NodeId } from '@hivemind/base'
import type { Draft, EntryBodies, Role } from '@hivemind/control'
import type { Answer, Request } from '@hivemind/kernel'
import { RunningTime } from '../runtime/running-time.ts'
import { type AdmissionNeeds, AdmissionTrial, askAdmission } from './admission.ts'
import type { LocalRoleStatus } from './local-status.ts'

export interface RollingUpdateNeeds extends AdmissionNeeds {
  readonly self: { readonly id: NodeId, readonly name: string }
  readonly request: (request: Request, deadlineMs: number) => Promise<Answer>
}

/** The local process of a role, and the revision that it runs. */
export interface SupervisedRole { readonly revision: number, localStatus (): LocalRoleStatus }

interface Turn {
  readonly role: string
  readonly revision: number
  readonly beganMs: number
  /** It begins when the new version is ready. */
  trial?: AdmissionTrial
}

/** A new version that is not ready by then has failed. */
const READY_MS_MAX = 60_000
/** A new version that exits this often in a row has failed. */
const CRASHES_MAX = 3
const REPORT_MS = 10_000

export class RollingUpdate {
  readonly #needs: RollingUpdateNeeds
  readonly #time: RunningTime
  /** The turns of this node, by role and revision. */
  readonly #turns = new Map<string, Turn>()
  readonly #reporting = new Set<string>()

  /** @param reconcilesEveryMs - how often `reconcile` is called at least */
  constructor (needs: RollingUpdateNeeds, reconcilesEveryMs: number) {
    this.#needs = needs
    this.#time = new RunningTime(reconcilesEveryMs)
  }

  /** Report what is known by now. A report that found no leader is repeated by a later call. */
  reconcile (roles: Iterable<Role>, supervised: (role: string) => SupervisedRole | undefined): void {
    const turns = new Set<string>()
    const now = this.#time.ms
    for (const { id, update } of roles) {
      if (update?.turn !== this.#needs.self.id) continue
      const key = `${id}@${update.revision}`
      const turn = this.#turns.get(key) ?? { role: id, revision: update.revision, beganMs: now }
      turns.add(key)
      this.#turns.set(key, turn)
      const problem = this.#problemOf(turn, supervised(id))
      if (problem !== null && !this.#reporting.has(key)) void this.#report(key, turn, problem)
    }
    for (const key of this.#turns.keys()) if (!turns.has(key)) this.#turns.delete(key)
  }

  /** Why the new version does not work; empty when it does, null while that is unknown. */
  #problemOf (turn: Turn, role: SupervisedRole | undefined): string | null {
    const now = this.#time.ms
    const status = role?.revision === turn.revision ? role.localStatus() : null
    if (status?.state === 'ready' && status.problem === '') {
      turn.trial ??= new AdmissionTrial(async waitedMs => await askAdmission(this.#needs, turn.role, waitedMs), now)
      return turn.trial.problem(now)
    }
    if (status?.state === 'ready') return status.problem // It has one when it cannot use the new settings.
    if (status?.state === 'refused') return status.problem
    const reason = status === null ? 'it did not start' : status.problem || status.lastEnd || `it is ${status.state}`
    if (status !== null && status.crashes >= CRASHES_MAX)
      return `it exited ${status.crashes} times: ${[reason, ...status.words].join('; ')}`
    return now - turn.beganMs < READY_MS_MAX ? null : `it was not ready after ${READY_MS_MAX / 1_000} s: ${reason}`
  }

  async #report (key: string, { role, revision }: Turn, problem: string): Promise<void> {
    this.#reporting.add(key)
    const { self, request } = this.#needs
    const body: EntryBodies['role-update-reported'] = { role, member: self.id, revision, problem: truncate(problem) }
    const draft: Draft = {
      type: 'role-update-reported', version: 1, txid: randomBytes(16).toString('hex'), actor: `node:${self.name}`,
      cause: '', reason: '', trace: '', session: '', sequence: 0, body
    }
    await request({ type: 'propose', drafts: [draft] }, REPORT_MS)
    this.#reporting.delete(key) // The answer does not matter: the applied state shows whether the report arrived.
  }
}

/** Cut at a whole character. */
const truncate = (text: string): string =>
  text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(LIMITS.taskProblemBytesMax)).read).toWellFormed()
