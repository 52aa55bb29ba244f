/**
 * `process update`: a rolling update of processes to the current templates of their roles.
 *
 * The command keeps no state. Before it changes a process, it checks the processes of that template that are up to date
 * already. So a second run continues an interrupted update, and does not spread a version that has failed.
 */
import type { Client, Process, Role } from '@hivemind/api'
import { type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, pause, throwIfInterrupted } from '@hivemind/command'
import { reasonOf } from '@hivemind/command/output'
import { hasSettled } from '../../../cluster/processes.ts'
import { isIncomplete, type Outcome, outcome, showOutcomes, unreachableNodes } from './batch.ts'
import { dependenciesOf, stagesOf } from './dependency-order.ts'
import { type Selection, selectProcesses } from './selection.ts'

interface Options extends Selection {
  readonly steady: number
  readonly wait: number
  readonly 'dry-run': boolean
  readonly reason: string | undefined
}

const POLL_MS = 250
const AGAIN = 'Run the command again to finish.'

const shouldRun = ({ wanted }: Process): boolean => wanted === 'online'

/** @param name - null for all that the options select */
export async function updateProcesses(context: Context, name: string | null, options: Options): Promise<ExitCode> {
  const client = await context.client()
  const all = await selectProcesses(client, options)
  const selected = name === null ? all : [(await client.call('process-show', { params: { name } })).item]
  const { items: roles } = await client.call('role-list')
  const away = await unreachableNodes(client, selected)
  const forecasts: Outcome[] = []
  for (const process of stagesOf(selected, dependenciesOf(roles)).flat())
    forecasts.push(
      (name === null ? withoutTemplate(process, all, roles) : undefined) ??
        (await forecast(client, process, roles, away, name !== null))
    )
  if (options['dry-run']) return showOutcomes(context, 'update', forecasts, true)
  const outcomes = await new RollingUpdate(context, client, roles, options).run(forecasts)
  return showOutcomes(context, 'update', outcomes, false)
}

/** If all processes of a role have lost their template, as by a renaming, none runs its release. That is a failure. */
function withoutTemplate(process: Process, all: readonly Process[], roles: readonly Role[]): Outcome | undefined {
  const role = roles.find(({ name }) => name === process.role)
  if (process.node === '' || process.templateState !== 'removed' || role?.update) return undefined
  if (role === undefined) return outcome(process, 'skipped', `role ${process.role} is disabled`)
  const hasOthers = all.some(one => one.role === role.name && one.templateState !== 'removed')
  const note = `role ${role.name} no longer has its template; replace it with process remove and process add`
  return outcome(process, hasOthers ? 'skipped' : 'blocked', note)
}

/**
 * What the update would do with a process.
 *
 * @throws {HivemindError} when nothing can be updated, or the one process that the user has named
 */
async function forecast(
  client: Client,
  process: Process,
  roles: readonly Role[],
  away: ReadonlySet<string>,
  isNamed: boolean
): Promise<Outcome> {
  const { id, node, nodeId, role, templateState } = process
  const isRoleUpdating = roles.some(({ name, update }) => name === role && update !== null)
  if (!isNamed && node === '') return outcome(process, 'skipped', 'its node was removed')
  if (away.has(nodeId)) return outcome(process, 'blocked', `${node} is unreachable`)
  if (templateState === 'current' && !isRoleUpdating) return outcome(process, 'unchanged')
  try {
    const { item } = await client.call('process-update', { params: { name: id }, body: { dryRun: true } })
    return outcome(process, 'planned', changesText(process, item.process))
  } catch (error) {
    if (isNamed || !concernsOneProcess(error)) throw error
    return outcome(process, 'blocked', `${error.code}: ${error.message}`)
  }
}

const concernsOneProcess = (error: unknown): error is HivemindError =>
  error instanceof HivemindError && /^HIVE_(PROCESS|ROLE|KEY)_/.test(error.code)

/** The changes that a user may not expect: those of settings, ports and the account. */
function changesText(before: Process, after: Process): string {
  const valuesOf = ({ settings, endpoints, user }: Process): Map<string, string> =>
    new Map([
      ...Object.entries(settings).map(([key, value]) => [`setting ${key}`, value] as const),
      ...endpoints.map(({ name, port }) => [`port ${name}`, String(port)] as const),
      ['user', user ?? 'that of the agent']
    ])
  const old = valuesOf(before)
  const next = valuesOf(after)
  return [...new Set([...old.keys(), ...next.keys()])]
    .filter(key => old.get(key) !== next.get(key))
    .map(key => `${key}: ${old.get(key) ?? 'none'} -> ${next.get(key) ?? 'none'}`)
    .join(', ')
}

class RollingUpdate {
  readonly #context: Context
  readonly #client: Client
  readonly #roles: readonly Role[]
  readonly #options: Options
  /** The name of the process at which the update has stopped. */
  #stoppedAt: string | null = null

  constructor(context: Context, client: Client, roles: readonly Role[], options: Options) {
    this.#context = context
    this.#client = client
    this.#roles = roles
    this.#options = options
  }

  async run(forecasts: readonly Outcome[]): Promise<readonly Outcome[]> {
    const outcomes: Outcome[] = []
    for (const siblings of Map.groupBy(forecasts, ({ process }) => `${process.role}/${process.template}`).values())
      outcomes.push(...(await this.#updateTemplate(siblings)))
    return outcomes
  }

  async #updateTemplate(forecasts: readonly Outcome[]): Promise<readonly Outcome[]> {
    const current = forecasts.filter(({ result, process }) => result === 'unchanged' && shouldRun(process))
    const planned = forecasts.filter(({ result }) => result === 'planned')
    const others = forecasts.filter(one => !current.includes(one) && !planned.includes(one))
    const goesOn = planned.length > 0 && this.#stoppedAt === null
    const outcomes = await Promise.all(
      current.map(async one => await this.#watch(one, goesOn ? this.#options.steady : 0))
    )
    if (goesOn) this.#stopAtFailure(outcomes)
    // Processes that serve nobody go first. After a rollback, that repairs the failed one before any other is touched.
    const serves = ({ process }: Outcome): number => Number(process.state === 'ONLINE')
    for (const one of planned.toSorted((one, other) => serves(one) - serves(other))) {
      const result = await this.#update(one)
      this.#stopAtFailure([result])
      outcomes.push(result)
    }
    return [...outcomes, ...others]
  }

  #stopAtFailure(outcomes: readonly Outcome[]): void {
    const failed = outcomes.find(isIncomplete)
    if (failed === undefined || this.#stoppedAt !== null) return
    const { name, role } = failed.process
    const { progress } = this.#context
    this.#stoppedAt = name
    progress.failed(`the update has stopped at ${name}: ${failed.note}`)
    if (failed.result === 'blocked') return
    progress.hint(`Read its output: hivemind process logs ${name}`)
    progress.hint('To go back, update the role to a version that has worked, and run this command again.')
    progress.hint(`Only the previous version is kept: hivemind role update ${role} --rollback`)
  }

  async #update({ process, note }: Outcome): Promise<Outcome> {
    if (this.#stoppedAt !== null) return outcome(process, 'blocked', `not tried after ${this.#stoppedAt}`)
    throwIfInterrupted(this.#context.io.stop, AGAIN)
    const { steady, reason } = this.#options
    const revision = this.#roles.find(({ name }) => name === process.role)?.revision
    try {
      const body = { revision, ...reasonOf(reason) }
      const { item } = await this.#client.call('process-update', { params: { name: process.id }, body })
      const written = outcome(item.process, 'done', note)
      const result = shouldRun(item.process) ? await this.#watch(written, steady) : written
      if (result.result === 'done') this.#context.progress.done(`updated ${process.name}`)
      return result
    } catch (error) {
      if (!(error instanceof HivemindError) || this.#context.io.stop.aborted) throw error
      return outcome(process, 'blocked', `${error.code}: ${error.message}`)
    }
  }

  /** @returns the given outcome once the process has been ONLINE for `steadyMs`, or else what happened instead */
  async #watch(expected: Outcome, steadyMs: number): Promise<Outcome> {
    const end = performance.now() + this.#options.wait
    let { process } = expected
    while (!hasSettled(process) || process.version < expected.process.version) {
      if ((await unreachableNodes(this.#client, [process])).has(process.nodeId))
        return outcome(process, 'pending', `${process.node} is unreachable`)
      if (performance.now() >= end) return outcome(process, 'pending', `after --wait it is still ${stateText(process)}`)
      process = await this.#poll(process, `${process.name} is ${stateText(process)}`)
    }
    const { since } = process
    for (const steadyEnd = performance.now() + steadyMs; process.state === 'ONLINE' && process.since === since;) {
      const isSteady = performance.now() >= steadyEnd
      const failure = isSteady && steadyMs > 0 ? await serviceFailure(this.#client, process) : null
      if (isSteady && failure === null) return { ...expected, process }
      if (failure !== null && performance.now() >= end) return outcome(process, 'failed', failure)
      process = await this.#poll(process, `waiting for ${process.name} to stay ONLINE`)
    }
    if (process.state === 'UNKNOWN') return outcome(process, 'pending', `${process.node} is unreachable`)
    return outcome(process, 'failed', process.problem || 'it did not stay ONLINE')
  }

  async #poll({ id }: Process, step: string): Promise<Process> {
    const { progress, io } = this.#context
    progress.step(step)
    await pause(POLL_MS, io.stop)
    throwIfInterrupted(io.stop, AGAIN)
    return (await this.#client.call('process-show', { params: { name: id } })).item
  }
}

/** An open port does not show that the application works, so the checks of the services on its ports count too. */
async function serviceFailure(client: Client, { node, endpoints }: Process): Promise<string | null> {
  const { items } = await client.call('service-list')
  const failing = items.find(
    one => one.node === node && one.health === 'failing' && endpoints.some(({ port }) => port === one.port)
  )
  return failing === undefined
    ? null
    : `service ${failing.service} is failing its health check there: ${failing.reason}`
}

const stateText = ({ state, problem }: Process): string => (problem === '' ? state : `${state} (${problem})`)
