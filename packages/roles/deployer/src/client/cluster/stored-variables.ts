/** How `plan` and `apply` leave the variables that the cluster stores to the deployer. */
import type { Context } from '@hivemind/command'
import { withRetries } from '@hivemind/command/roles'
import type { Project, ProjectService } from '@hivemind/compose'
import { STORED_VARIABLES, type StoredVariable, type Templating, withoutGiven } from '@hivemind/contracts'
import { askDeployer, deployerPerforms, NOT_ORDERED } from './requests.ts'

/** @returns false before `upgrade finish`, and undefined if the deployer is not enabled */
export async function storesVariables(context: Context): Promise<boolean | undefined> {
  return await deployerPerforms(context, STORED_VARIABLES)
}

export const fetchVariables = async (context: Context, name: string): Promise<readonly StoredVariable[]> =>
  await askDeployer(context, 'app-env-list', { name }, { reads: true })

export async function fetchStoredNames(context: Context, app: string): Promise<string[]> {
  if (!(await storesVariables(context))) return []
  return (await withRetries(context, NOT_ORDERED, async () => await fetchVariables(context, app))).map(one => one.name)
}

export interface Templated {
  readonly project: Project
  readonly templating?: Templating
}

/** A deployer that takes no templates gets the values. */
export const withTemplates = async (context: Context, project: Project): Promise<Templated> =>
  project.stored.length > 0 || (await storesVariables(context)) ? templated(project) : { project }

/** Templates take the place of the values, so what this machine has for a stored variable is not even sent. Pure. */
export function templated(project: Project): Required<Templated> {
  const { services, stored } = project
  const templates = Object.fromEntries(
    services.flatMap(({ name, templates }) => (templates ? [[name, templates]] : []))
  )
  return {
    project: { ...project, services: services.map(withoutValues) },
    templating: {
      templates: withoutGiven(templates, new Set(stored)),
      stored: [...stored],
      lackingDotEnv: services.filter(({ lacksDotEnv }) => lacksDotEnv).map(({ name }) => name)
    }
  }
}

function withoutValues(service: ProjectService): ProjectService {
  if (service.templates === undefined) return service
  const blanks = Object.fromEntries(Object.keys(service.templates.secrets).map(name => [name, '']))
  return { ...service, private: { environment: {}, secrets: { ...service.private.secrets, ...blanks } } }
}
