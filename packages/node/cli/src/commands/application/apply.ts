/** `hivemind apply`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { reasonOption } from '@hivemind/command/output'
import { findConfiguration, pruneOption } from '../configuration/detect.ts'
import { composeOptions, readComposeProject } from './compose-options.ts'
import { followOptions, followRollout } from './follow.ts'
import { BUILDERS, chooseBuilder } from './images/builder.ts'
import { findImages, pullOption } from './images/project-images.ts'
import { enableRoles } from './needed-roles.ts'
import {
  canaryOption, confirmLosses, expiresOption, lifetimeOf, percentOf, projectNotes, sendOrder, throwIfRefused, tryOrder
} from './order.ts'
import { shadowOf, shadowOptions } from './shadow-options.ts'

export const apply = defineCommand({
  name: 'apply',
  about: 'Deploy the application of a Compose file, or apply the configuration of a cluster.',
  details: 'It reads compose.yaml, or the files of -f, builds and pulls the images, and orders a release. The cluster ' +
    'rolls it out, also after Ctrl-C. Exit code 0 means that the release serves, or that its canary does; 1 that it ' +
    'has failed. With --shadow and without --promote, 0 means the verdict "same". ' +
    'On a new cluster it offers an admin to enable the roles that the application needs. It also ' +
    'takes a configuration, as hivemind export writes it; without a Compose file it looks for hivemind.yaml.',
  examples: [
    'hivemind apply',
    'hivemind apply --yes --agree-terms',
    'hivemind apply -f compose.yaml -f production.yaml --canary 10%',
    'hivemind apply --shadow --promote',
    'hivemind apply -p shop-pr-42 --expires 3d',
    'hivemind apply -f hivemind.yaml --prune --yes'
  ],
  operands: [],
  options: {
    ...composeOptions, canary: canaryOption, ...shadowOptions, expires: expiresOption, pull: pullOption,
    builder: {
      kind: 'text', value: 'PROGRAM', choices: BUILDERS,
      about: 'Program that builds images. The default is the first of podman, buildah and docker that is installed.'
    },
    yes: { kind: 'flag', short: 'y', about: 'Ask nothing: enable roles, delete data outside volumes, and prune.' },
    'agree-terms': { kind: 'flag', about: 'Enable certificates for HTTPS, and accept the terms of Let\'s Encrypt.' },
    ...followOptions, prune: pruneOption, reason: reasonOption
  },
  async run ({ options }, context) {
    const shadow = shadowOf(options)
    const files = findConfiguration(options)
    if (files !== null)
      return await (await import('../configuration/index.ts')).applyConfiguration(context, { ...options, files })
    const terms = { canaryPercent: percentOf(options.canary), shadow, expiresSeconds: lifetimeOf(options.expires) }
    const project = await readComposeProject(context, options)
    if (project.services.some(({ image }) => image.kind === 'build'))
      chooseBuilder(options.builder, context.io.env['PATH'])
    const code = await enableRoles(context, project.services, options)
    if (code !== EXIT.ok) return code
    const images = await findImages(context, project, options.pull)
    // Before the builds: a refusal costs no time, and an order that somebody gives meanwhile is not overwritten.
    const tried = await tryOrder(context, { application: images.application, ...terms })
    throwIfRefused(tried)
    await images.bring(context, options.builder)
    const request = { application: images.application, hashes: images.hashes, ...terms, version: tried.version }
    await confirmLosses(context, request, options.yes)
    const plan = await sendOrder(context, request, options.reason)
    const notes = [...await projectNotes(project), ...images.notes, ...plan.notes]
    const wait = options.wait + 1_000 * (shadow?.seconds ?? 0)
    return await followRollout(
      context,
      { ...plan, notes },
      { ...options, wait, mayBeCanary: options.canary !== undefined }
    )
  }
})
