/** Fits an order to the manifests of an earlier release, which the log keeps until `hivemind upgrade finish`. */
import type { Client } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Context, errorOf } from '@hivemind/command'
import type { Project, ProjectService } from '@hivemind/compose'
import {
  APPARMOR,
  formerlyRefused,
  KEPT_WRITES,
  LONG_ARGUMENTS,
  longArgumentProblem,
  mountOptionsProblem,
  newResourceOptions,
  PRESENT_MEMORY,
  PRIVATE_PROGRAMS,
  programReferences,
  RUNTIME_OPTIONS,
  secretVariablesIn,
  usesVariables,
  withoutAppArmor,
  withoutPrograms,
  withoutUpdateOrder,
  withPlainPrograms
} from '@hivemind/contracts'
import { deployerPerforms } from './requests.ts'

/** `hivemind upgrade finish` gives the hypervisor this capability. A cluster without that role has nothing old. */
export async function isUpgraded(client: Client, capability: string = RUNTIME_OPTIONS): Promise<boolean> {
  const { items } = await client.call('role-list')
  return items.find(({ name }) => name === 'hypervisor')?.performs.includes(capability) ?? true
}

/** Under the manifests of release 0.1.6, a service cannot have the field `stopsFirst`. */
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

/** The manifests of release 0.1.2 do not say what a token with the permission `deployer` may do. */
export async function requireScopedTokens(client: Client): Promise<void> {
  if (await isUpgraded(client)) return
  throw new HivemindError(
    errorOf('HIVE_CLI_REFUSED', 'release 0.1.2 does not support the deployer permission', {
      hint: 'Upgrade all nodes, and run: hivemind upgrade finish.'
    })
  )
}
