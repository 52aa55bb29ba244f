/** What the commands about applications do for a cluster whose upgrade from an earlier release is not finished. */
import { type Client, lacksTunnels } from '@hivemind/api'
import { HivemindError, type Loss } from '@hivemind/base'
import { type Context, errorOf, usageError } from '@hivemind/command'
import type { AskOptions } from '@hivemind/command/roles'
import type { Project, ProjectService } from '@hivemind/compose'
import {
  APPARMOR,
  type ApplyRequest,
  formerlyRefused,
  KEPT_WRITES,
  LONG_ARGUMENTS,
  type LogLine,
  longArgumentProblem,
  mountOptionsProblem,
  newResourceOptions,
  type PlacedReplica,
  type Plan,
  PRESENT_MEMORY,
  PRIVATE_PROGRAMS,
  programReferences,
  type RevealedVariable,
  RUNTIME_OPTIONS,
  revealedVariableLoss,
  secretVariablesIn,
  usesVariables,
  withoutAppArmor,
  withoutPrograms,
  withoutUpdateOrder,
  withPlainPrograms
} from '@hivemind/contracts'
import { logTime } from '@hivemind/system'
import { keptTraits, replacedProject, type Traits } from '../../releases/consequences/other-project.ts'
import { endedBackup, endedStandby } from '../../releases/protection.ts'
import { openedCopy } from '../../restores/copies.ts'
import type { Query, Rows, Source } from './log-sources.ts'
import { askDeployer, deployerPerforms, fetchStatus, rowsOf } from './requests.ts'

/** `hivemind upgrade finish` gives the hypervisor this capability. A cluster without that role has nothing old. */
export async function isUpgraded(client: Client, capability: string = RUNTIME_OPTIONS): Promise<boolean> {
  const { items } = await client.call('role-list')
  return items.find(({ name }) => name === 'hypervisor')?.performs.includes(capability) ?? true
}

/** A deployer of release 0.1.6 would refuse a service that has the field `stopsFirst`. */
async function fitUpdateOrders(context: Context, project: Project): Promise<Project> {
  const isUsed = project.services.some(({ spec }) => spec.stopsFirst)
  if (!isUsed || (await isUpgraded(await context.client(), PRESENT_MEMORY))) return project
  return { ...project, services: project.services.map(one => ({ ...one, spec: withoutUpdateOrder(one.spec) })) }
}

/** Release 0.1.8 has all programs in the specs, and fills no stored variable into them. */
export async function fitPrograms(context: Context, project: Project): Promise<Project> {
  const isUsed = project.services.some(one => one.private.programs)
  if (!isUsed || (await deployerPerforms(context, PRIVATE_PROGRAMS)) !== false) return project
  return { ...project, services: project.services.map(one => withProgramsInSpec(one, project.stored)) }
}

export function withProgramsInSpec(service: ProjectService, stored: readonly string[]): ProjectService {
  const { templates, ...plain } = withPlainPrograms(service)
  if (templates?.programs === undefined) return service
  const revealed = Object.entries(templates.programs).flatMap(([field, program]) => {
    const references = programReferences(program)
    const lacking = references.find(({ name, given }) => given === undefined && stored.includes(name))
    if (lacking === undefined)
      return secretVariablesIn(references).map(one => ({ service: service.name, field, ...one }))
    const message =
      `service ${service.name}: release 0.1.8 cannot use the stored variable ${lacking.name} in its ${field}; ` +
      'upgrade all nodes, and run: hivemind upgrade finish'
    throw new HivemindError(errorOf('HIVE_CLI_REFUSED', message))
  })
  const former = withoutPrograms(templates)
  return {
    ...plain,
    ...(usesVariables(former) && { templates: former }),
    revealed: [...(plain.revealed ?? []), ...revealed]
  }
}

/** An earlier deployer would only say that a text is too long, or that a field is unknown. */
async function refuseNewFields(client: Client, { services }: Project): Promise<void> {
  for (const { name, spec } of services) {
    const problems = { [LONG_ARGUMENTS]: longArgumentProblem(spec.container), [KEPT_WRITES]: mountOptionsProblem(spec) }
    for (const [capability, problem] of Object.entries(problems)) {
      if (problem !== null && !(await isUpgraded(client, capability)))
        throw new HivemindError(errorOf('HIVE_CLI_REFUSED', `service ${name}: ${problem}`))
    }
  }
}

/**
 * Give every service the field `runtime`, which makes it behave as under Docker. Release 0.1.2 does not know that
 * field. For such a cluster, the options that 0.1.2 ignored are dropped, and those that it refused are refused.
 *
 * @throws {HivemindError} HIVE_CLI_REFUSED
 */
export async function fitToCluster(context: Context, given: Project): Promise<Project> {
  const project = await fitUpdateOrders(context, given)
  const client = await context.client()
  await refuseNewFields(client, project)
  const knowsAppArmor = await isUpgraded(client, APPARMOR)
  const known = ({ spec }: ProjectService) => (knowsAppArmor ? spec : withoutAppArmor(spec))
  if (await isUpgraded(client))
    return { ...project, services: project.services.map(one => ({ ...one, spec: { runtime: {}, ...known(one) } })) }
  return { ...project, services: project.services.map(withoutRuntime) }
}

function withoutRuntime({ spec: { runtime, ...spec }, ...service }: ProjectService): ProjectService {
  const refused = [...Object.keys(formerlyRefused(runtime)), ...newResourceOptions(spec)]
  if (spec.schedule !== undefined) refused.push('schedule')
  if (spec.timeoutSeconds !== undefined) refused.push('timeout')
  if (refused.length === 0) return { ...service, spec }
  throw new HivemindError(
    errorOf(
      'HIVE_CLI_REFUSED',
      `service ${service.name} has options that release 0.1.2 does not support (${refused.join(', ')}); upgrade ` +
        'all nodes, and run: hivemind upgrade finish'
    )
  )
}

/** The fields that release 0.1.4 declines, and how users spell them. */
const NEW_KEYS = {
  auth: 'auth',
  redirect: 'redirect',
  compress: 'compress',
  takeFrom: '--take-from',
  noStart: '--no-start',
  replace: '--replace'
}
const NEW_ASKS = { 'app-stop': 'app stop', 'app-start': 'app start', 'app-copy': 'app cp without a running replica' }

export const declinesKey = (error: unknown, key: string): boolean =>
  error instanceof HivemindError && new RegExp(`Unrecognized key.*"${key}"`).test(error.message)

const lacksAsk = (error: unknown, ask: string): boolean =>
  error instanceof HivemindError && error.message.includes(`has no request "${ask}"`)

function refuseIfUnknown(error: unknown): void {
  const [, unknown] =
    Object.entries(NEW_KEYS).find(([key]) => declinesKey(error, key)) ??
    Object.entries(NEW_ASKS).find(([ask]) => lacksAsk(error, ask)) ??
    []
  if (unknown === undefined) return
  const message = `release 0.1.4 does not support ${unknown}; upgrade all nodes, and run: hivemind upgrade finish`
  throw new HivemindError(errorOf('HIVE_CLI_REFUSED', message))
}

/** @throws the error of an ask, or HIVE_CLI_REFUSED if the cause is that the deployer is still of release 0.1.4 */
export function explainOldDeployer(error: unknown): never {
  refuseIfUnknown(error)
  throw error
}

/**
 * Ask `app-apply`. A deployer of release 0.1.3 declines `safeguards` and `commit`, and is asked without them. Its
 * answer tells that, and no capability, so that the safeguards hold as soon as the deployer's node is upgraded. One of
 * release 0.1.4 declines `project` in the same way, and one of 0.1.8 `revealed`.
 *
 * @throws {HivemindError} HIVE_CLI_REFUSED if that deployer would drop a volume which the file keeps by its `name`
 */
export async function askToApply(context: Context, request: ApplyRequest, options: AskOptions): Promise<Plan> {
  try {
    return await askDeployer(context, 'app-apply', request, options)
  } catch (error) {
    refuseIfUnknown(error)
    if (declinesKey(error, 'backups')) {
      const message =
        'release 0.1.8 supports neither "backup: none" nor schedules for volumes that no service names; upgrade all nodes'
      throw new HivemindError(errorOf('HIVE_CLI_REFUSED', message))
    }
    const { revealed, ...unchecked } = request
    if (revealed !== undefined && declinesKey(error, 'revealed')) return await askToApply(context, unchecked, options)
    const { project, ...others } = request
    if (project !== undefined && declinesKey(error, 'project')) return await askToApply(context, others, options)
    if (!declinesKey(error, 'safeguards')) throw error
  }
  const { safeguards: { volumeAliases = {} } = {}, commit: _commit, ...known } = request
  if (Object.keys(volumeAliases).length > 0) {
    const { notes } = await askDeployer<Plan>(context, 'app-apply', known, { dryRun: true })
    const message = 'release 0.1.3 ignores the "name" of a volume: keep its old key until all nodes are upgraded'
    if (notes.some(note => note.startsWith('these volumes are no longer used')))
      throw new HivemindError(errorOf('HIVE_CLI_REFUSED', message))
  }
  return await askDeployer<Plan>(context, 'app-apply', known, options)
}

/**
 * A deployer of release 0.1.8 only announces losses, so the command line finds them in the words of its plan, and
 * gives them the names that a newer deployer would.
 *
 * @param traits - of the file, for `apply`
 */
export async function lossesOfOldPlan(context: Context, plan: Plan, traits?: Traits): Promise<Loss[]> {
  const { app, refusesLosses, refusals, changed, announcements = [], warnings = [], notes } = plan
  if (refusesLosses || refusals.length > 0 || !changed) return []
  const losses = [...announcements, ...warnings, ...notes].flatMap(line =>
    lossesInLine(app, line, traits !== undefined)
  )
  const readers = warnings.find(line => line.startsWith('deployer tokens that do not cover'))
  if (readers !== undefined && plan.version === 0)
    losses.push({ kind: 'reveals', name: app, text: `means that ${readers}` })
  if (traits === undefined || !announcements.some(line => line.startsWith(`replaces ${app}, `))) return losses
  const { exposed = [], services = [] } = (await fetchStatus(context, app)) ?? {}
  const hosts = exposed.filter(({ at }) => at.includes('/')).map(({ at }) => at.replace(/\/.*/, ''))
  const kept = keptTraits({ hosts, imageSources: services.map(({ imageSource }) => imageSource) }, traits)
  return kept === 'none' ? [...losses, replacedProject(app)] : losses
}

/** That deployer does not look for secrets either. Its plan only tells which fields change. */
export function revealedByOldPlan(plan: Plan, revealed: readonly RevealedVariable[] = []): Loss[] {
  if (plan.refusesLosses || plan.refusals.length > 0) return []
  return revealed
    .filter(({ service, field }) =>
      plan.services.some(one => one.service === service && (one.action === 'add' || one.changes.includes(field)))
    )
    .map(one => revealedVariableLoss(plan.app, one))
}

const OLD_OPENING =
  /^(?:removes .+? of|allows access to|opens|restores the earlier users and passwords of) (\S+?)\/?(?:,| to | with | and )/

function lossesInLine(app: string, line: string, isApply: boolean): Loss[] {
  // A list ends with "and 3 more" if it is long, and then that count is accepted together with the last name.
  const names = line.slice(line.lastIndexOf(': ') + 2).split(', ')
  const named = (lossOf: (name: string) => Loss): Loss[] => names.map(name => lossOf(name.replaceAll(' ', '-')))
  const [, place] = OLD_OPENING.exec(line) ?? []
  const [, source] = /^anyone can access the data of (\S+) /.exec(line) ?? []
  const text = `means that ${line}`
  if (place !== undefined) return [{ kind: 'opens', name: place, text: line }]
  if (line.startsWith('backups of these volumes stop')) return named(name => endedBackup(app, name))
  if (line.startsWith('these volumes lose their standby')) return named(name => endedStandby(app, name))
  // A refresh also lists the routes that are open in the source too.
  if (source !== undefined) return isApply ? named(route => openedCopy(source, route)) : []
  if (line.startsWith('this release needs no admin') && !isApply) return []
  if (line.includes('operators will be able to read')) return [{ kind: 'opens', name: app, text }]
  return []
}

/** Agents of 0.1.2 reject a token with the permission `deployer`, so it would work only on some nodes. */
export async function requireScopedTokens(client: Client): Promise<void> {
  if (await isUpgraded(client)) return
  throw new HivemindError(
    errorOf('HIVE_CLI_REFUSED', 'release 0.1.2 does not support the deployer permission', {
      hint: 'Upgrade all nodes, and run: hivemind upgrade finish.'
    })
  )
}

/** Half of the 32 streams that a node serves at a time, so that other users can still read logs. */
const FOLLOWED_PER_NODE_MAX = 16

/** A hypervisor of release 0.1.2 has only the lines of present replicas, and does not select them by time. */
export async function replicaSources(context: Context, query: Query): Promise<readonly Source[]> {
  const { app: name, services, replica, release, follow } = query
  const all = await askDeployer<readonly PlacedReplica[]>(context, 'app-replicas', { name, services }, { reads: true })
  if (release !== undefined) {
    const message =
      'nodes on release 0.1.2 do not support --release; upgrade all nodes, and run: hivemind upgrade finish'
    throw new HivemindError(errorOf('HIVE_CLI_REFUSED', message))
  }
  const replicas = all.filter(one => replica === undefined || one.name === replica)
  const byNode = [...Map.groupBy(replicas, ({ on }) => on).values()]
  if (follow && byNode.some(({ length }) => length > FOLLOWED_PER_NODE_MAX)) {
    const message = `a node has more than ${FOLLOWED_PER_NODE_MAX} of these replicas`
    throw usageError(message, 'Name fewer services, or remove -f.')
  }
  return replicas.map(one => ({
    id: one.vm,
    name: one.name,
    read: (query, signal) => readReplica(context, one, query, signal)
  }))
}

async function* readReplica(context: Context, placed: PlacedReplica, query: Query, signal: AbortSignal): Rows {
  const { name: replica, service, on, vm, state } = placed
  const { since = '', until, tail, follow } = query
  const input = { vm, follow, tail: until === undefined ? tail : undefined }
  // The lines are collected first, because a node has too few streams to keep one open for each replica.
  const lines: LogLine[] = []
  let time = ''
  if (follow) yield { caughtUpAt: '' }
  try {
    for await (const row of rowsOf<{ time?: string; text: string }>(context, on, 'logs', input, signal)) {
      time = logTime(row.time ?? '') || time
      if (time < since || (until !== undefined && time >= until)) continue
      const line = { service, replica, time, text: row.text }
      if (follow) yield line
      else lines.push(line)
    }
  } catch (error) {
    // A node refuses for a replica that it does not have yet, or any more.
    const isAbsent = error instanceof HivemindError && error.code === 'HIVE_ROLE_DECLINED' && state !== 'lost'
    if (!follow || !isAbsent) throw error
  }
  yield* lines.slice(Math.max(0, lines.length - (tail ?? Infinity)))
}

/** Whether a hypervisor is too old for the ask of a tunnel. It says so only in words. */
export const lacksTunnelAsk = (error: unknown): boolean =>
  lacksTunnels(error) && (error as Error).message.includes('has no request')

/** Hypervisors and agents of 0.1.4 say only in words that an image is refused for its processor. */
export const isForOtherProcessor = ({ details: { issue }, message }: HivemindError): boolean =>
  issue === undefined ? /the image is for |0 images for /.test(message) : issue.field === 'architecture'
