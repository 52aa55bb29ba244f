/**
 * Checks and writes the changes of a configuration.
 *
 * So that a bad file changes nothing, every change gets a dry run before the first write. But only a running role can
 * check its own entries. If the same plan enables that role or changes its settings, the roles are written first, then
 * these entries are checked, and only then is anything else written.
 *
 * If no reachable node has the role, its entries are skipped, and nothing is pruned from their section.
 */
import { type DeclaredImpact, EXIT, HivemindError } from '@hivemind/base'
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import { errorOf } from '@hivemind/command'
import {
  ANY_ROLE,
  type Change,
  duplicates,
  isSame,
  isTransient,
  type Outcome,
  pickFields,
  type Report,
  type Session,
  type Spec
} from '@hivemind/command/configuration'
import type { Remark } from '@hivemind/compose'
import { errorAbout } from './file.ts'
import { CODE_FIELDS, companionOf, roles } from './sections/roles.ts'

export interface Step {
  change: Change
  /** `unchecked`: the dry run follows when the roles are written. `waiting`: no node has the role that must do it. */
  state: 'planned' | 'unchecked' | 'waiting' | 'done' | 'failed'
  notes: readonly string[]
  /** What the change takes away. */
  losses?: readonly DeclaredImpact[]
}

export class Plan {
  readonly #session: Omit<Session, 'isDryRun'>
  readonly #steps: Map<Change, Step>
  readonly #roleChanges: readonly Change[]

  constructor(changes: readonly Change[], session: Omit<Session, 'isDryRun'>) {
    this.#session = session
    this.#steps = new Map(changes.map(change => [change, { change, state: 'planned', notes: [] }]))
    this.#roleChanges = changes.filter(({ section }) => section === roles)
  }

  get steps(): readonly Step[] {
    return [...this.#steps.values()]
  }

  /** What the changes that are ready to be written take away. The source of the file is the group of all losses. */
  get losses(): readonly DeclaredImpact[] {
    return this.#lossesOf(this.#changesIn('planned'))
  }

  #lossesOf(changes: readonly Change[]): readonly DeclaredImpact[] {
    const { source } = this.#session
    return changes
      .flatMap(change => this.#steps.get(change)?.losses ?? [])
      .map(impact => (typeof impact === 'string' ? impact : { ...impact, group: source ?? impact.group ?? FILE_GROUP }))
  }

  /**
   * Give every change a dry run.
   *
   * @param isPlanOnly - set by `plan`, for which a missing permission is only a note
   * @throws {RefusedFile} with all refusals, or {HivemindError}
   */
  async check(isPlanOnly: boolean): Promise<void> {
    const problems: Remark[] = []
    const tried = [...this.#steps.keys()].filter(change => {
      const role = this.#roleOf(change)
      if (role === undefined || this.#isEnabled(role)) return true
      if (this.#dependsOnPlan(change)) this.#set(change, 'unchecked', ['it will be checked when its role is enabled'])
      else if (role === ANY_ROLE)
        return true // Its section says that nothing defines the kind.
      else if (change.wanted === undefined) return true
      else problems.push(remarkOn(change, `it needs the role ${role}; add the role under roles`))
      return change.section.checksWithoutRole === true && this.#dependsOnPlan(change)
    })
    await this.#dryRun(tried, problems, (change, error) => {
      if (error.details.exit === EXIT.permission || error.code === 'HIVE_WRITE_DENIED') {
        if (!isPlanOnly) throw new HivemindError({ ...error.details, message: `${titleOf(change)}: ${error.message}` })
        this.#set(change, 'planned', [`it was not checked: ${error.message}`])
      } else if (!this.#dependsOnPlan(change) || !DEPENDS_ON_ROLE.has(error.code)) return false
      else if (this.#isEnabled(this.#roleOf(change) ?? ''))
        this.#set(change, 'unchecked', [
          `it will be checked again once its role is changed; current error: ${error.message}`
        ])
      return true
    })
  }

  /**
   * Write all changes, until one fails.
   *
   * @param announce - gets the losses of the changes that could be checked only after the roles were written
   * @throws {HivemindError} the steps tell what was done
   */
  async write(announce: (losses: readonly DeclaredImpact[]) => Promise<void>): Promise<void> {
    const session = { ...this.#session, isDryRun: false }
    const changedRoles = this.#roleChanges.filter(change => this.#steps.has(change))
    await this.#write(changedRoles)
    const unready = (await roles.settle?.(changedRoles, session)) ?? null
    if (unready !== null) throw new HivemindError(errorOf('HIVE_CLI_PARTLY_APPLIED', unready))
    const late = this.#changesIn('unchecked', 'waiting')
    await this.#dryRun(late, [], () => false)
    await announce(this.#lossesOf(late.filter(change => this.#steps.get(change)?.state === 'planned')))
    await this.#write(this.#changesIn('planned'))
  }

  #changesIn(...states: ReadonlyArray<Step['state']>): readonly Change[] {
    return [...this.#steps].filter(([, { state }]) => states.includes(state)).map(([change]) => change)
  }

  #set(change: Change, state: Step['state'], notes: readonly string[] = []): void {
    const step = this.#steps.get(change)
    if (step !== undefined) Object.assign(step, { state, notes })
  }

  /** @param handles - deals with an error that should not refuse the file, and then returns true */
  async #dryRun(
    changes: readonly Change[],
    problems: Remark[],
    handles: (change: Change, error: HivemindError) => boolean
  ): Promise<void> {
    const outcomes = await this.#tryAll(changes)
    for (const [change, outcome] of outcomes) {
      const { error } = outcome
      if (error === undefined) this.#accept(change, outcome)
      else if (isTransient(error)) throw error
      else if (handles(change, error)) continue
      else if (error.code === 'HIVE_ROLE_ELSEWHERE' && change.wanted !== undefined)
        this.#set(change, 'waiting', [`it is waiting for a node with the role ${this.#roleOf(change)} to validate it`])
      else problems.push(remarkOn(change, error.message))
    }
    const all = [...problems, ...doubleClaims(changes, outcomes)]
    if (all.length > 0) throw errorAbout(all)
    this.#holdRemovals()
  }

  /** The dry runs accept nothing by themselves, so that they find the same losses with and without `--accept`. */
  async #tryAll(changes: readonly Change[]): Promise<ReadonlyMap<Change, Outcome>> {
    const { accepted } = this.#session.context
    const given = [...accepted]
    accepted.clear()
    try {
      return await this.#perform(changes, true)
    } finally {
      for (const id of given) accepted.add(id)
    }
  }

  /** Postpone the removals of each section that has a waiting entry, which may be the replacement of a removed one. */
  #holdRemovals(): void {
    const held = new Set(this.#changesIn('waiting').map(({ section }) => section))
    for (const change of this.#changesIn('planned'))
      if (change.wanted === undefined && held.has(change.section))
        this.#set(change, 'waiting', ['it is kept until the other changes in its section are applied'])
  }

  #accept(change: Change, { notes, losses = [], spec }: Outcome): void {
    const { wanted, present } = change
    this.#set(change, 'planned', notes)
    const step = this.#steps.get(change)
    if (step !== undefined && losses.length > 0) step.losses = losses
    if (spec === undefined || wanted === undefined || step === undefined) return
    if (isSame(spec, present?.spec)) this.#steps.delete(change)
    else step.change = { ...change, wanted: { ...wanted, spec } }
  }

  async #write(changes: readonly Change[]): Promise<void> {
    const [change, { error } = {}] =
      [...(await this.#perform(changes, false))].find(([, { error }]) => error !== undefined) ?? []
    if (change !== undefined && error !== undefined)
      throw new HivemindError({ ...error.details, message: `${titleOf(change)}: ${error.message}` }, { cause: error })
  }

  /** Hand the changes to their sections in order, until one section fails. */
  async #perform(changes: readonly Change[], isDryRun: boolean): Promise<ReadonlyMap<Change, Outcome>> {
    const {
      progress,
      io: { stop }
    } = this.#session.context
    const outcomes = new Map<Change, Outcome>()
    let hasFailed = false
    const report: Report = (change, outcome) => {
      const { error } = outcome
      outcomes.set(change, outcome)
      hasFailed ||= error !== undefined && (!isDryRun || isTransient(error))
      if (!isDryRun) this.#set(change, error === undefined ? 'done' : 'failed', error && [error.message])
      if (outcomes.size % PROGRESS_EVERY === 0)
        progress.step(`${isDryRun ? 'checked' : 'wrote'} ${outcomes.size} of ${changes.length} changes`)
    }
    for (const [section, some] of Map.groupBy(changes, ({ section }) => section))
      if (!hasFailed) await section.perform(some, { ...this.#session, isDryRun }, report)
    progress.clear()
    if (stop.aborted)
      throw new HivemindError(errorOf('HIVE_CLI_INTERRUPTED', 'stopped', { hint: 'Run the command again.' }))
    return outcomes
  }

  #roleOf({ section, wanted, present }: Change): string | undefined {
    return section.roleOf?.(wanted?.spec ?? present?.spec ?? {}, this.#session.cluster)
  }

  #isEnabled(role: string): boolean {
    return this.#session.cluster.roles.some(({ name }) => name === role)
  }

  /**
   * Whether this plan enables the role that checks a change, or changes code or settings on which the check depends.
   */
  #dependsOnPlan(change: Change): boolean {
    const role = this.#roleOf(change)
    const { dependsOn } = change.section
    return this.#roleChanges.some(one => {
      const { key, wanted: { spec = {} } = {}, present } = this.#steps.get(one)?.change ?? {}
      if (key === undefined) return false
      const isNewCode = present === undefined || !isSame(codeOf(spec), codeOf(present.spec))
      if (role === ANY_ROLE) return isNewCode && !SHIPPED_ROLES.some(({ name }) => name === key)
      if (key !== role) return role !== undefined && companionOf(key, spec) === role && !this.#isEnabled(role)
      const relevantSettings = ({ settings = {} }: Spec): unknown =>
        dependsOn === undefined ? settings : pickFields(settings as Spec, dependsOn)
      return isNewCode || !isSame(relevantSettings(spec), relevantSettings(present.spec))
    })
  }
}

const PROGRESS_EVERY = 100
/** The group of the losses of a file that has no source. */
const FILE_GROUP = 'configuration'
/** Refusals that may disappear once the role has its new code or settings. */
const DEPENDS_ON_ROLE: ReadonlySet<string> = new Set([
  'HIVE_ROLE_DECLINED',
  'HIVE_ROLE_UNKNOWN',
  'HIVE_TASK_ACTION',
  'HIVE_RESOURCE_DEFINITION'
])

const codeOf = (spec: Spec): Spec => pickFields(spec, CODE_FIELDS)

export const titleOf = ({ section, key }: Change): string => `${section.noun} ${key}`

function doubleClaims(changes: readonly Change[], outcomes: ReadonlyMap<Change, Outcome>): readonly Remark[] {
  const claims = new Map(changes.map(change => [change.wanted, outcomes.get(change)?.claims]))
  return duplicates(
    changes.flatMap(({ wanted }) => wanted ?? []),
    entry => claims.get(entry) ?? [],
    ({ place }, key) => `the unique key ${key} is also claimed by ${place.key}`
  )
}

const remarkOn = (change: Change, message: string): Remark => ({
  ...(change.wanted?.place ?? { file: '--prune', line: 0, key: titleOf(change) }),
  message
})
