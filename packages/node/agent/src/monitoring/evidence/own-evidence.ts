/**
 * Tracks and publishes the evidence that this node lacks.
 *
 * A finding becomes a problem only when it has lasted, since what worked a moment ago probably still does. After a
 * start nothing has worked yet. So the node is unconfirmed until, for the first time, each of its roles is ready and
 * every finding is either gone or listed. Roles that it gets later owe nothing here, because commands wait for those.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { shippedRoleOf } from '@hivemind/catalogue'
import { factsOf } from '@hivemind/feed'
import { isCaughtUp, type Kernel } from '@hivemind/kernel'
import { readObservations } from '../../facts/observations.ts'
import type { AgentContext } from '../../runtime/runtime.ts'
import { wantedResources } from '../cluster-findings.ts'
import { type Finding, keyOf, type NodeProblem } from '../finding.ts'
import { isRoleOutage } from '../merge.ts'
import { EVIDENCE_FACT, encodeEvidence, type MissingEvidence } from './evidence-fact.ts'
import { rolesHeldBy } from './evidence-findings.ts'

export interface RoleStatus {
  readonly state: string
  readonly reconciledIndex: number
}

interface OwnEvidenceOptions extends Pick<AgentContext, 'kernel' | 'runtime'> {
  readonly roleStatus: (role: string) => RoleStatus | null
  /** What the roles and the log show at this moment, and which of the earlier findings have become problems. */
  readonly findings: () => Promise<readonly Finding[]>
  readonly listed: () => readonly NodeProblem[]
}

const POLL_MS = 500
/** After this time, a guest that still starts is left to the problems of its roles. */
const RESOURCES_MS = 120_000
const NO_LOG = 'it has not caught up with the log'

export class OwnEvidence {
  readonly #options: OwnEvidenceOptions
  #missing: MissingEvidence = { waitsFor: '', behind: {} }
  #published = JSON.stringify(this.#missing)
  #isStopped = false

  constructor(options: OwnEvidenceOptions) {
    this.#options = options
    if (owesEvidence(options.kernel)) this.#missing = { waitsFor: NO_LOG, behind: {} }
  }

  get missing(): MissingEvidence {
    return this.#missing
  }

  /**
   * Call this before any other fact is published, because facts without this one say that all is well. Never rejects.
   */
  async confirmStart(): Promise<void> {
    const startMs = performance.now()
    this.#update({})
    while (this.#missing.waitsFor !== '') {
      await delay(POLL_MS, null, { ref: false })
      if (this.#isStopped) return
      this.#update({ waitsFor: await this.#obstacle(performance.now() - startMs).catch(String) })
    }
  }

  stop(): void {
    this.#isStopped = true
  }

  /** Tell the voters how far the roles have come that do not work. @param problems - those of this node */
  noteFailures(problems: readonly NodeProblem[]): void {
    const behind = problems.filter(isRoleOutage).flatMap(({ object }) => {
      const role = object.slice('role/'.length)
      const status = this.#options.roleStatus(role)
      return status === null || status.state === 'ready' ? [] : [[role, status.reconciledIndex] as const]
    })
    this.#update({ behind: Object.fromEntries(behind) })
  }

  /** @returns the first thing that neither works nor is a listed problem; empty if there is none */
  async #obstacle(elapsedMs: number): Promise<string> {
    const { kernel, roleStatus, findings, listed } = this.#options
    if (!isCaughtUp(kernel)) return NO_LOG
    const problems = listed().filter(({ severity }) => severity !== 'info')
    const isUnlisted = (object: string): boolean => !problems.some(one => one.object === object)
    const roles = rolesHeldBy(kernel.control, kernel.self).filter(role => isUnlisted(`role/${role}`))
    const late = roles.find(role => roleStatus(role)?.state !== 'ready')
    if (late !== undefined) return `role ${late} is not ready`
    const starting = (elapsedMs < RESOURCES_MS ? roles : [])
      .flatMap(role => startingResources(kernel, role))
      .find(isUnlisted)
    if (starting !== undefined) return `${starting} is starting`
    const keys = new Set(problems.map(keyOf))
    // The verdict warns of an unreachable node without a delay, and a drain may excuse it.
    const found = (await findings()).find(
      one => one.severity !== 'info' && one.type !== 'unreachable' && !keys.has(keyOf(one))
    )
    return found === undefined ? '' : `${found.object}: ${found.cause}`
  }

  #update(change: Partial<MissingEvidence>): void {
    this.#missing = { ...this.#missing, ...change }
    const text = JSON.stringify(this.#missing)
    if (text === this.#published || this.#isStopped) return
    this.#published = text
    this.#options.runtime.feed({
      type: 'publish',
      facts: [{ key: EVIDENCE_FACT, value: encodeEvidence(this.#missing) }]
    })
  }
}

/** Nobody relies on a new node yet, unless it takes the place of another, whose problems end with its removal. */
function owesEvidence({ control, joining, phase, self }: Kernel): boolean {
  if (phase === 'joining') return joining?.plan.replaces === true
  const hasDuties = control.voters.includes(self) ? control.roles.size > 0 : rolesHeldBy(control, self).length > 0
  return phase === 'member' && hasDuties
}

/**
 * The resources on this node that a shipped role still starts in the background, such as guests. A role observes only
 * a limited number, so a missing observation counts only until the role has made its first.
 */
function startingResources({ control, feed, self }: Kernel, name: string): readonly string[] {
  const role = control.roles.get(name)
  const serves = (role && shippedRoleOf(name, role.source))?.monitoring?.serves ?? []
  const states = new Map(
    readObservations(factsOf(feed, self)?.facts ?? new Map())
      .filter(one => one.role === name && one.resource !== self)
      .map(one => [one.resource, Object(one.value).state])
  )
  return serves
    .filter(({ kind, upkeep }) => upkeep === undefined && role?.observes?.includes(kind))
    .flatMap(served => wantedResources(control, served))
    .filter(({ id, parent }) => parent === self && (states.size === 0 || states.get(id) === 'starting'))
    .map(one => `${one.kind}/${one.name}`)
}
