/**
 * The reconcile loop of the deployer: each pass asks `planner.ts` for a plan, and writes its operations to the log.
 * This is the only file of `rollout/` that has I/O.
 */
import { randomBytes } from 'node:crypto'
import { type Context, type Problem, type RoleFact, steadyNow } from '@hivemind/role'
import { Snapshot } from '../state/snapshot.ts'
import type { View } from '../view.ts'
import { Clock } from './model/clock.ts'
import { type Operation, operationsOf } from './model/operations.ts'
import { type ApplicationPlan, planApplications } from './planner.ts'
import { problemsOf } from './problems.ts'

type RolloutContext = Pick<Context<unknown, View>, 'view' | 'fence' | 'proposeAll' | 'again' | 'log' | 'report'>

const RETRY_MS = 1_000

/** These errors mean that somebody has changed or removed the resource. A new view follows, so no retry is needed. */
const OUTDATED: ReadonlySet<string> = new Set(['HIVE_RESOURCE_CHANGED', 'HIVE_RESOURCE_UNKNOWN'])

export class Reconciler {
  readonly #monotonicMs: () => number
  readonly #wallMs: () => number
  #fence = 0
  #clock: Clock | undefined
  #refusals: ReadonlyMap<string, string> = new Map()
  #problems: readonly Problem[] = []
  #isSettled = false

  constructor(monotonicMs = (): number => performance.now(), wallMs = steadyNow) {
    this.#monotonicMs = monotonicMs
    this.#wallMs = wallMs
  }

  get problems(): readonly Problem[] {
    return this.#problems
  }

  /** Whether all applications are as they should be and no timer runs, so that the role may sleep. */
  get isSettled(): boolean {
    return this.#isSettled
  }

  /** Forget the timers. A holder keeps its fence without a quorum, but that time must not count against a release. */
  pause(): void {
    this.#clock = undefined
  }

  async reconcile(context: RolloutContext): Promise<void> {
    const { view, fence, again, report } = context
    // With a new fence the timers start again, because their conditions may have ended under another holder.
    const clock = new Clock(this.#wallMs(), this.#monotonicMs(), fence === this.#fence ? this.#clock : undefined)
    const plans = planApplications(new Snapshot(view), clock, this.#refusals)
    this.#problems = plans.flatMap(plan => [
      ...problemsOf(plan, this.#refusals.get(plan.rollout.name)),
      ...(plan.runs?.problems ?? []),
      ...(plan.marks?.problems ?? []),
      ...(plan.dependents?.problems ?? [])
    ])
    this.#fence = fence
    this.#clock = clock
    if (Number.isFinite(clock.waitMs)) again(Date.now() + Math.ceil(clock.waitMs))
    const phases = plans.flatMap(({ rollout: { application, phase } }) => (application === undefined ? [] : phase))
    report(`${phases.length} applications, ${phases.filter(phase => phase !== 'done').length} in a rollout`)
    this.#isSettled = operationsOf(plans).length === 0 && !clock.hasTimers && phases.every(phase => phase === 'done')
    this.#refusals = await applyPlans(plans, context)
  }
}

/** @returns by application, the first operation that the log has refused for a reason that may last */
async function applyPlans(plans: readonly ApplicationPlan[], context: RolloutContext): Promise<Map<string, string>> {
  const writes = plans.flatMap(({ operations, rollout }) => operations.map(operation => ({ operation, rollout })))
  const facts = writes.map(({ operation, rollout }) => {
    const { reason, cause = rollout.application?.row.changedIndex } = operation
    return { ...factOf(operation), cause: cause ?? undefined, reason }
  })
  const results = facts.length === 0 ? [] : await context.proposeAll(facts)
  const refusals = new Map<string, string>()
  for (const [
    index,
    {
      operation,
      rollout: { name: app }
    }
  ] of writes.entries()) {
    const { kind, name } = operation.type === 'create' ? operation : operation.row
    const error = results[index]?.error
    if (error === undefined) context.log('info', `${kind}/${name}: ${operation.reason}`)
    else if (!OUTDATED.has(error.code) && !refusals.has(app))
      refusals.set(app, `${kind}/${name} cannot be written: ${error.message}`)
  }
  if (refusals.size > 0) context.again(Date.now() + RETRY_MS)
  return refusals
}

function factOf(operation: Operation): RoleFact {
  if (operation.type === 'create') {
    const { kind, name, fields } = operation
    const empty = { id: `R${randomBytes(8).toString('hex')}`, definition: {}, tags: {}, parent: '', keys: [] }
    return { type: 'resource-created', body: { ...empty, kind, name, ...fields } }
  }
  const { id, version: from, name, definition, tags, parent, keys } = operation.row
  return operation.type === 'remove'
    ? { type: 'resource-removed', body: { id, from } }
    : { type: 'resource-changed', body: { id, from, name, definition, tags, parent, keys, ...operation.fields } }
}
