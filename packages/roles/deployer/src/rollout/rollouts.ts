/** Takes the steps of rollouts on the holder, and writes what they decide. */
import { randomBytes } from 'node:crypto'
import type { Context, Problem, RoleFact } from '@hivemind/role'
import type { View } from '../view.ts'
import { problemsOf } from './problems.ts'
import type { Write } from './situation.ts'
import { step } from './step.ts'
import { Timers } from './timers.ts'

type RolloutContext = Pick<Context<unknown, View>, 'view' | 'fence' | 'proposeAll' | 'again' | 'log' | 'report'>

const RETRY_MS = 1_000

/** Somebody has changed or removed the resource, so the view is about to change. */
const OUTDATED: ReadonlySet<string> = new Set(['HIVE_RESOURCE_CHANGED', 'HIVE_RESOURCE_UNKNOWN'])

function factOf (write: Write): RoleFact {
  if (write.type === 'create') {
    const { kind, name, fields } = write
    const empty = { id: `R${randomBytes(8).toString('hex')}`, definition: {}, tags: {}, parent: '', keys: [] }
    return { type: 'resource-created', body: { ...empty, kind, name, ...fields } }
  }
  const { id, version: from, name, definition, tags, parent, keys } = write.row
  return write.type === 'remove'
    ? { type: 'resource-removed', body: { id, from } }
    : { type: 'resource-changed', body: { id, from, name, definition, tags, parent, keys, ...write.fields } }
}

function nameOf (write: Write): string {
  const { kind, name } = write.type === 'create' ? write : write.row
  return `${kind}/${name}`
}

export class Rollouts {
  readonly #clockMs: () => number
  readonly #wallMs: () => number
  #fence = 0
  #timers: Timers | undefined
  #refusals: ReadonlyMap<string, string> = new Map()
  #problems: readonly Problem[] = []
  #isSettled = false

  /** @param clockMs - one that is never set */
  constructor (clockMs = (): number => performance.now(), wallMs = Date.now) {
    this.#clockMs = clockMs
    this.#wallMs = wallMs
  }

  get problems (): readonly Problem[] { return this.#problems }

  /** Whether all applications are as they should be, so that a new process would lose nothing. */
  get isSettled (): boolean { return this.#isSettled }

  /** A holder keeps its fence while there is no quorum. Nothing gets on then, so that time must not count. */
  pause (): void { this.#timers = undefined }

  async reconcile (context: RolloutContext): Promise<void> {
    const { view, fence, again, report } = context
    // What was so before another node held the role may not have been so since.
    const timers = new Timers(this.#clockMs(), fence === this.#fence ? this.#timers : undefined)
    const decisions = step(view, { timers, now: this.#wallMs(), refusals: this.#refusals })
    this.#problems = decisions
      .flatMap(one => [...problemsOf(one, this.#refusals.get(one.situation.name)), ...one.runs?.problems ?? []])
    this.#fence = fence
    this.#timers = timers
    if (Number.isFinite(timers.waitMs)) again(Date.now() + Math.ceil(timers.waitMs))
    const phases = decisions.flatMap(({ situation: { application, phase } }) => application === undefined ? [] : phase)
    report(`${phases.length} applications, ${phases.filter(phase => phase !== 'done').length} in a rollout`)
    const writes = decisions.flatMap(({ situation }) => situation.writes)
    this.#isSettled = writes.length === 0 && !timers.isTiming && phases.every(phase => phase === 'done')
    this.#refusals = await writeAll(writes, context)
  }
}

/** @returns by application, the first write that was refused for a reason that may last */
async function writeAll (writes: readonly Write[], context: RolloutContext): Promise<ReadonlyMap<string, string>> {
  const refusals = new Map<string, string>()
  const facts = writes.map(write => ({ ...factOf(write), cause: write.cause, reason: write.why }))
  const results = facts.length === 0 ? [] : await context.proposeAll(facts)
  for (const [at, write] of writes.entries()) {
    const error = results[at]?.error
    if (error === undefined) context.log('info', `${nameOf(write)}: ${write.why}`)
    else if (!OUTDATED.has(error.code) && !refusals.has(write.app))
      refusals.set(write.app, `${nameOf(write)} cannot be written: ${error.message}`)
  }
  if (refusals.size > 0) context.again(Date.now() + RETRY_MS)
  return refusals
}
