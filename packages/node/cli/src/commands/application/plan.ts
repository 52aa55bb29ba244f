/** `hivemind plan`. */
import { EXIT } from '@hivemind/base'
import { type Context, defineCommand } from '@hivemind/command'
import type { Project } from '@hivemind/compose'
import { type ApplyRequest, DEPLOYER, exposuresOf, NOTHING_TO_SHADOW, needsAdmin, type Plan } from '@hivemind/contracts'
import { hypervisorWarnings } from '../cluster/hypervisor-warnings.ts'
import { findConfiguration, pruneOption } from '../configuration/detect.ts'
import { composeOptions, readComposeProject } from './compose-options.ts'
import { findImages, pullOption } from './images/project-images.ts'
import { enableLine, findMissingRoles, httpsNote, isForHttps, type NeededRole } from './needed-roles.ts'
import { canaryOption, expiresOption, lifetimeOf, percentOf, projectNotes, tryOrder } from './order.ts'
import { showPlan } from './plan-text.ts'
import { shadowOf, shadowOptions } from './shadow-options.ts'

export const plan = defineCommand({
  name: 'plan',
  about: 'Show what "hivemind apply" would change, and what it would expose.',
  details: 'It reads compose.yaml, or the files of -f. Nothing is built, pulled or changed, so it cannot tell whether ' +
    'a build gives a new image. Exit code 6 means that the cluster would refuse it. It also takes ' +
    'the configuration of a cluster, as hivemind export writes it; without a Compose file it looks for hivemind.yaml.',
  examples: [
    'hivemind plan',
    'hivemind plan -f compose.yaml -f production.yaml -o json',
    'hivemind plan -f hivemind.yaml --prune'
  ],
  operands: [],
  options: {
    ...composeOptions, canary: canaryOption, ...shadowOptions, expires: expiresOption, pull: pullOption,
    prune: pruneOption
  },
  async run ({ options }, context) {
    const shadow = shadowOf(options)
    const files = findConfiguration(options)
    if (files !== null)
      return await (await import('../configuration/index.ts')).planConfiguration(context, { ...options, files })
    const terms = { canaryPercent: percentOf(options.canary), shadow, expiresSeconds: lifetimeOf(options.expires) }
    const project = await readComposeProject(context, options)
    const missing = await findMissingRoles(context, project.services)
    const found = missing.some(({ name }) => name === DEPLOYER)
      ? { ...firstPlan(project), refusals: shadow === undefined ? [] : [NOTHING_TO_SHADOW] }
      : await askedPlan(context, project, options.pull, terms)
    const warnings = (await hypervisorWarnings(await context.client())).map(
      ({ cause, remedy }) => `${cause}. ${remedy}`
    )
    const notes = [...(await projectNotes(project)), ...found.notes, ...warnings, ...missing.map(roleNote)]
    showPlan(context, { ...found, notes })
    return found.refusals.length === 0 ? EXIT.ok : EXIT.conflict
  }
})

const roleNote = (role: NeededRole): string =>
  isForHttps(role) ? httpsNote(role) : `apply offers an admin to enable a role: ${enableLine(role)}`

async function askedPlan (
  context: Context, project: Project, pull: boolean, terms: Omit<ApplyRequest, 'application'>
): Promise<Plan> {
  const images = await findImages(context, project, pull)
  const found = await tryOrder(context, { application: images.application, ...terms })
  return { ...found, notes: [...images.notes, ...found.notes] }
}

/** On a cluster that has no applications yet. */
const firstPlan = ({ name, services }: Project): Plan => ({
  app: name,
  version: 0,
  release: 1,
  changed: true,
  services: services.map(({ name: service, spec }) => ({
    service,
    action: 'add',
    replicas: spec.replicas,
    changes: []
  })),
  exposed: exposuresOf(services),
  needsAdmin: services.flatMap(({ name, spec }) =>
    needsAdmin(spec) ? [`${name} has rights on its node, or external volumes`] : []
  ),
  refusals: [],
  notes: []
})
