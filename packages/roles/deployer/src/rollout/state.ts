/** The state of a rollout: what the log keeps of it, and the progress that follows from the nodes' facts. Pure. */
import type { ReplicaStatus } from '@hivemind/contracts'
import * as z from 'zod'

const SHADOW_PHASES = ['cloning', 'shadowing', 'clearing'] as const

/**
 * `starting`: services are updated, in the order of their dependencies. `canary`: the release has a share of the
 * requests until somebody promotes it. `watching`: it has all, and is compared with the release before it.
 * `finishing`: it has passed, and old replicas end. `returning`: it has failed, and the release before it takes over.
 * Those of a shadow come before them: see `shadows/step.ts`.
 */
export const PHASES = [...SHADOW_PHASES, 'starting', 'canary', 'watching', 'finishing', 'returning', 'done'] as const
export type Phase = typeof PHASES[number]

export const isShadowPhase = (phase: Phase): boolean => SHADOW_PHASES.some(one => one === phase)

/** `failed`: there was no release to go back to. `shadowed`: it was not rolled out after its shadow. */
export const OUTCOMES = ['succeeded', 'rolled-back', 'failed', 'shadowed'] as const
export type Outcome = typeof OUTCOMES[number]

export const REASON_MAX = 600

const failure = z.object({
  service: z.string().max(63).describe('The service that has failed.'),
  replica: z.string().max(128)
    .describe('Name of a guest that shows it; empty for none. It is kept, stopped, until the next release.'),
  reason: z.string().max(REASON_MAX).describe('What has happened.')
})
export type Failure = z.output<typeof failure>

export const shadowResult = z.object({
  verdict: z.enum(['same', 'different', 'too little traffic', 'failed']).describe('`failed`: the clone did not work.'),
  reason: z.string().max(REASON_MAX).describe('Why it has that verdict.'),
  replica: failure.shape.replica
})
export type ShadowResult = z.output<typeof shadowResult>

export const rolloutState = z.object({
  release: z.int().min(1).describe('Number of the release that it is about.'),
  phase: z.enum(PHASES).describe('How far it is.'),
  since: z.int().min(0).describe('When it entered the phase, in milliseconds since 1970.'),
  outcome: z.enum(OUTCOMES).optional().describe('Set from the phases finishing and returning on.'),
  failure: failure.optional().describe('Why the release has failed.'),
  shadow: shadowResult.optional().describe('How its shadow has ended.')
})
export type RolloutState = z.output<typeof rolloutState>

export interface ReplicaProgress extends Pick<ReplicaStatus, 'restarts' | 'memoryKills' | 'memoryLimit'> {
  /** Of its `vm` resource. */
  readonly name: string
  readonly id: string
  readonly revision: string
  /** Name of its node; empty for none. */
  readonly node: string
  /** `ready`: it has passed its gates, and gets no traffic. `finished`: a job that has succeeded. */
  readonly state: 'starting' | 'ready' | 'serving' | 'leaving' | 'stopped' | 'finished' | 'failed' | 'lost'
  /** What it waits for, or what is wrong with it; empty for nothing. */
  readonly note: string
}

export interface ServiceProgress {
  readonly service: string
  /**
   * `waiting`: for the services that it depends on. `finished`: a job that has run, or need not. `failed`: only
   * a release that it has made fail had it.
   */
  readonly state: 'unchanged' | 'waiting' | 'starting' | 'canary' | 'serving' | 'finished' | 'scheduled' | 'failed' |
    'removing'
  /** Replicas of the revision that it should have: those that have passed their gates, and how many it needs. */
  readonly ready: number
  readonly wanted: number
  /** What it waits for; empty for nothing. */
  readonly note: string
  /** Of all revisions. */
  readonly replicas: readonly ReplicaProgress[]
}
