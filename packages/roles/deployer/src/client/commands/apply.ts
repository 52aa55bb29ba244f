/**
 * `hivemind plan` and `hivemind apply`.
 *
 * For a Compose file, `apply` compiles the project on this machine, enables the roles that it needs, tries the release
 * as a dry run, uploads the images, orders the release, and follows the rollout. `plan` only shows the dry run. If the
 * files are the configuration of a cluster instead, both commands hand them to the core.
 */

import { EXIT, type Warning } from '@hivemind/base'
import { type Context, defineCommand } from '@hivemind/command'
import type { CoreServices } from '@hivemind/command/clients'
import { canAsk } from '@hivemind/command/input'
import { reasonOption } from '@hivemind/command/output'
import { type AskOptions, askWarnings, withRetries } from '@hivemind/command/roles'
import type { Project } from '@hivemind/compose'
import { type ApplyRequest, DEPLOYER, exposuresOf, NOTHING_TO_SHADOW, needsAdmin, type Plan } from '@hivemind/contracts'
import { traitsOf } from '../../releases/consequences/other-project.ts'
import { acceptedPlan, announcePlan, type Trial, tryOrder } from '../cluster/announcements.ts'
import { backupWarnings } from '../cluster/backup-warnings.ts'
import {
  enableLine,
  enableRoles,
  findMissingRoles,
  httpsNote,
  isForHttps,
  type NeededRole
} from '../cluster/needed-roles.ts'
import { askToApply, revealedByOldPlan } from '../cluster/previous.ts'
import { NOT_ORDERED, throwIfRefused } from '../cluster/requests.ts'
import { fitPrograms } from '../cluster/stored.ts'
import { withTemplates } from '../cluster/stored-variables.ts'
import { BUILDERS, installedBuilders } from '../images/builder-choice.ts'
import { findImages, pullOption } from '../images/project-images.ts'
import { applicationNameOf } from '../names.ts'
import { followOptions, followRollout, showPlan } from '../rollout/progress.ts'
import { findCommit, identifyProject } from './commit.ts'
import { composeOptions, findConfiguration, pruneOption, readComposeProject } from './compose-files.ts'
import {
  canaryOption,
  emptyOption,
  expiresOption,
  noStartOption,
  parseCanary,
  parseLifetime,
  shadowOf,
  shadowOptions,
  takeFromOption
} from './release-options.ts'

export const applyCommand = (core: CoreServices) =>
  defineCommand({
    name: 'apply',
    about: 'Deploy the application of a Compose file, or apply the configuration of a cluster.',
    details:
      'It reads compose.yaml, or the -f files, builds and pulls the images, and submits a release. The cluster ' +
      'rolls it out, even after Ctrl-C. Exit code 0 means that the release or its canary is serving; 1 means that it ' +
      'failed. With --shadow and without --promote, 0 means the verdict "same". On a new cluster it prompts an admin ' +
      'to enable the required roles. It also accepts a cluster configuration written by hivemind export; without a ' +
      'Compose file it looks for hivemind.yaml.',
    examples: [
      'hivemind apply',
      'hivemind apply --yes --agree-terms',
      'hivemind apply -f compose.yaml -f production.yaml --canary 10%',
      'hivemind apply --shadow --promote',
      'hivemind apply -p shop-pr-42 --expires 3d',
      'hivemind apply -p new-shop --take-from shop',
      'hivemind apply -f hivemind.yaml --prune --yes'
    ],
    operands: [],
    options: {
      ...composeOptions,
      canary: canaryOption,
      ...shadowOptions,
      expires: expiresOption,
      pull: pullOption,
      empty: emptyOption,
      'take-from': takeFromOption,
      'no-start': noStartOption,
      builder: {
        kind: 'text',
        value: 'PROGRAM',
        choices: BUILDERS,
        about:
          'Program that builds images. Defaults to the one used before, or else a working docker, podman or buildah.'
      },
      yes: {
        kind: 'flag',
        short: 'y',
        about: 'Skip confirmation: enable roles, interrupt services, and prune.'
      },
      'agree-terms': { kind: 'flag', about: "Enable certificates for HTTPS, and accept the terms of Let's Encrypt." },
      ...followOptions,
      prune: pruneOption,
      reason: reasonOption
    },
    async run({ options }, context) {
      const shadow = shadowOf(options)
      const files = findConfiguration(options)
      if (files !== null) return await (await core.configuration()).applyConfiguration(context, { ...options, files })
      const strategy = {
        canaryPercent: parseCanary(options.canary),
        shadow,
        expiresSeconds: parseLifetime(options.expires),
        noStart: options['no-start'] || undefined,
        takeFrom: options['take-from'] && applicationNameOf(options['take-from'])
      }
      const filed = await readComposeProject(context, options)
      if (filed.services.some(({ image }) => image.kind === 'build')) installedBuilders(options.builder, context.io.env)
      const code = await enableRoles(context, filed.services, options)
      if (code !== EXIT.ok) return code
      const project = await fitPrograms(context, filed)
      const { project: sent, templating } = await withTemplates(context, project)
      const images = await findImages(context, sent, options.pull)
      const terms = { ...strategy, templating, ...(await safeguardsOf(context, project, options.empty)) }
      const warnings = options.expires === undefined ? await backupWarnings(context, project) : []
      // The dry run comes before the builds, so that a refusal costs no time. Its version goes into the order, which
      // then cannot overwrite a release that somebody else orders during the builds.
      const first = await dryRunOrder(context, { application: images.application, ...terms })
      const tried = canAsk(context) ? first.plan : await acceptedPlan(context, first)
      throwIfRefused(tried)
      const commit = await findCommit(project.directory, context.io.env)
      await images.provide(context, options.builder)
      const request = { application: images.application, hashes: images.hashes, ...terms, version: tried.version }
      // Only now is it known which images have changed, so this is the time for the one question.
      const { plan: last, losses } = await dryRunOrder(context, request)
      await announcePlan(context, withWarnings(last, warnings), { yes: options.yes, losses })
      const plan = await sendOrder(context, { ...request, commit }, options.reason)
      const notes = [...(await projectNotes(project)), ...images.notes, ...plan.notes]
      const wait = options.wait + 1_000 * (shadow?.seconds ?? 0)
      return await followRollout(context, withWarnings({ ...plan, notes }, warnings), {
        ...options,
        wait,
        mayBeCanary: options.canary !== undefined
      })
    }
  })

/** Only `app check` lists the keys that are merely ignored, so that they do not hide the notes that matter. */
const projectNotes = async ({ notes }: Project): Promise<readonly string[]> =>
  (await import('@hivemind/compose')).formatNotes(notes.filter(({ isIgnored }) => !isIgnored))

async function safeguardsOf(
  { io }: Context,
  project: Project,
  empty: readonly string[] = []
): Promise<Pick<ApplyRequest, 'safeguards' | 'project' | 'backups' | 'revealed'>> {
  const { volumeAliases, variables, unset, backups } = project
  const safeguards = { volumeAliases, variables, unset, empty: [...empty] }
  const revealed = project.services.flatMap(one => one.revealed ?? [])
  return {
    safeguards,
    ...(revealed.length > 0 && { revealed }),
    project: await identifyProject(project, io.env),
    ...(Object.keys(backups).length > 0 && { backups })
  }
}

const withWarnings = (plan: Plan, more: readonly Warning[]): Plan => ({
  ...plan,
  warnings: [...(plan.warnings ?? []), ...more]
})

async function dryRunOrder(context: Context, request: ApplyRequest): Promise<Trial<Plan>> {
  const send = async (options: AskOptions): Promise<Plan> => await askToApply(context, request, options)
  const traits = traitsOf(request.application.services)
  const { plan, losses } = await withRetries(context, NOT_ORDERED, async () => await tryOrder(context, send, traits))
  return { plan, losses: [...losses, ...revealedByOldPlan(plan, request.revealed)] }
}

/** Order the release. The deployer accepts the request only at its `version`, so a repetition is harmless. */
async function sendOrder(
  context: Context,
  request: ApplyRequest & { readonly version: number },
  reason: string | undefined
): Promise<Plan> {
  const { version, ...wanted } = request
  const hint = `The cluster may have accepted the request: hivemind app history ${request.application.name}.`
  return await withRetries(context, hint, async isRepeated => {
    const now = isRepeated ? await askToApply(context, wanted, { dryRun: true }) : null
    // The version has moved on and nothing is left to change, so the first attempt succeeded and its answer was lost.
    if (now !== null && now.version !== version && !now.changed) return { ...now, changed: true }
    return await askToApply(context, request, { reason })
  })
}

export const planCommand = (core: CoreServices) =>
  defineCommand({
    name: 'plan',
    about: 'Show what "hivemind apply" would change, and what it would expose.',
    details:
      'It reads compose.yaml, or the -f files. Nothing is built, pulled or changed, so it cannot tell whether a ' +
      'build gives a new image. Exit code 6 means that the cluster would refuse it. It also accepts a cluster ' +
      'configuration written by hivemind export; without a Compose file it looks for hivemind.yaml.',
    examples: [
      'hivemind plan',
      'hivemind plan -f compose.yaml -f production.yaml -o json',
      'hivemind plan -f hivemind.yaml --prune'
    ],
    operands: [],
    options: {
      ...composeOptions,
      canary: canaryOption,
      ...shadowOptions,
      expires: expiresOption,
      pull: pullOption,
      empty: emptyOption,
      'take-from': takeFromOption,
      'no-start': noStartOption,
      prune: pruneOption
    },
    async run({ options }, context) {
      const shadow = shadowOf(options)
      const files = findConfiguration(options)
      if (files !== null) return await (await core.configuration()).planConfiguration(context, { ...options, files })
      const strategy = {
        canaryPercent: parseCanary(options.canary),
        shadow,
        expiresSeconds: parseLifetime(options.expires),
        noStart: options['no-start'] || undefined,
        takeFrom: options['take-from'] && applicationNameOf(options['take-from'])
      }
      const project = await fitPrograms(context, await readComposeProject(context, options))
      const terms = { ...strategy, ...(await safeguardsOf(context, project, options.empty)) }
      const missing = await findMissingRoles(context, project.services)
      const found = missing.some(({ name }) => name === DEPLOYER)
        ? { ...firstPlan(project), refusals: shadow === undefined ? [] : [NOTHING_TO_SHADOW] }
        : await requestPlan(context, project, options.pull, terms)
      const advice = (await askWarnings(await context.client(), 'placement')).map(
        ({ cause, remedy }) => `${cause}. ${remedy}`
      )
      const notes = [...(await projectNotes(project)), ...found.notes, ...advice, ...missing.map(roleNote)]
      const warnings = options.expires === undefined ? await backupWarnings(context, project) : []
      await showPlan(context, withWarnings({ ...found, notes }, warnings))
      return found.refusals.length === 0 ? EXIT.ok : EXIT.conflict
    }
  })

const roleNote = (role: NeededRole): string =>
  isForHttps(role) ? httpsNote(role) : `apply will prompt an admin to enable a role: ${enableLine(role)}`

async function requestPlan(
  context: Context,
  project: Project,
  pull: boolean,
  terms: Omit<ApplyRequest, 'application'>
): Promise<Plan> {
  const { project: sent, templating } = await withTemplates(context, project)
  const images = await findImages(context, sent, pull)
  const trial = await dryRunOrder(context, { application: images.application, templating, ...terms })
  const found = await acceptedPlan(context, trial)
  return { ...found, notes: [...images.notes, ...found.notes] }
}

/** The plan for a cluster that has no deployer to ask yet: every service is new. */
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
    needsAdmin(spec) ? [`${name} uses node privileges or external volumes`] : []
  ),
  refusals: [],
  notes: []
})
