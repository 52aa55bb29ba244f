/** Fits a project to a cluster whose upgrade from release 0.1.2 is not finished. */
import { HivemindError } from '@hivemind/base'
import { type Context, errorOf } from '@hivemind/command'
import type { Project, ProjectService } from '@hivemind/compose'
import { formerlyRefused, newResourceOptions, RUNTIME_OPTIONS } from '@hivemind/contracts'

/**
 * Every service runs as under Docker, once the cluster can do that. Until then, what 0.1.2 ignored is left out.
 *
 * @throws {HivemindError} HIVE_CLI_REFUSED
 */
export async function fitToCluster (context: Context, project: Project): Promise<Project> {
  const { items } = await (await context.client()).call('role-list', {})
  const isUpgraded = items.find(({ name }) => name === 'hypervisor')?.performs.includes(RUNTIME_OPTIONS) ?? true
  if (isUpgraded)
    return { ...project, services: project.services.map(one => ({ ...one, spec: { runtime: {}, ...one.spec } })) }
  context.progress.hint('note: until "hivemind upgrade finish", services get the behaviour and limits of release 0.1.2')
  return { ...project, services: project.services.map(withoutRuntime) }
}

function withoutRuntime ({ spec: { runtime, ...spec }, ...service }: ProjectService): ProjectService {
  const refused = [...Object.keys(formerlyRefused(runtime)), ...newResourceOptions(spec)]
  if (spec.schedule !== undefined) refused.push('schedule')
  if (spec.timeoutSeconds !== undefined) refused.push('timeout')
  if (refused.length === 0) return { ...service, spec }
  throw new HivemindError(errorOf('HIVE_CLI_REFUSED', `service ${service.name} has options that release 0.1.2 does ` +
    `not know (${refused.join(', ')}); upgrade all nodes, and run: hivemind upgrade finish`))
}
