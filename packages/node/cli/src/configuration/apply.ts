/**
 * `hivemind plan` and `hivemind apply` for the configuration of a cluster: read the files (file.ts), compare them with
 * the cluster (changes.ts), then check and write the changes (plan.ts). See docs/how-to/configuration.md.
 */
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, errorOf, usageError } from '@hivemind/command'
import type { ConfigurationOptions } from '@hivemind/command/clients'
import { announce, confirm } from '@hivemind/command/input'
import { readText } from '@hivemind/compose'
import { compare } from './changes.ts'
import { FILE_LIMITS, readConfiguration } from './file.ts'
import { neededRows } from './needed-rows.ts'
import { Plan } from './plan.ts'
import { actionOf, outcomeLines, planLines, resultOf, type Summary } from './plan-text.ts'
import { loadSections, readCluster } from './sections/index.ts'
import { isTeamKind } from './sections/team-kinds.ts'

export async function planConfiguration(context: Context, options: ConfigurationOptions): Promise<ExitCode> {
  const { plan, summarise } = await makePlan(context, options, true)
  context.output.show(resultOf(summarise(), planLines))
  await announce(context, plan.losses, { dryRun: true })
  return EXIT.ok
}

export async function applyConfiguration(context: Context, options: ConfigurationOptions): Promise<ExitCode> {
  const { output } = context
  const { plan, summarise } = await makePlan(context, options, false)
  const { source = '', steps } = summarise()
  if (output.form === 'table') output.show(resultOf(summarise(), planLines))
  const removals = steps.filter(({ change }) => actionOf(change) === 'remove').length
  await announce(context, plan.losses, { yes: options.yes === true || removals > 0 })
  if (removals > 0)
    await confirm(context, options.yes === true, source, `remove ${removals} of the objects that ${source} created`)
  try {
    await plan.write(async losses => await announce(context, losses, { yes: options.yes }))
  } catch (error) {
    if (!(error instanceof HivemindError) || !plan.steps.some(({ state }) => state === 'done')) throw error
    output.show(resultOf(summarise(), outcomeLines))
    const { losses, hint } = error.details
    const partly = errorOf('HIVE_CLI_PARTLY_APPLIED', error.message, losses && { losses, hint })
    context.progress.error(partly)
    return context.io.stop.aborted ? EXIT.interrupted : partly.exit
  }
  output.show(resultOf(summarise(), outcomeLines))
  return plan.steps.every(({ state }) => state === 'done') ? EXIT.ok : EXIT.partial
}

async function makePlan(context: Context, { files, prune, reason }: ConfigurationOptions, isPlanOnly: boolean) {
  const texts = files.map(name => ({ name, text: readText(name, FILE_LIMITS.charactersMax) }))
  const sectionsWith = await loadSections()
  const configuration = readConfiguration(texts, sectionsWith)
  const { source, secrets, entries } = configuration
  if (prune && source === undefined)
    throw usageError(
      '--prune needs a source name to know what it may remove',
      'Add a line such as "source: main" to the file.'
    )
  const client = await context.client()
  // Also read the kinds that the file does not name: their last resource may have left it, and must be pruned.
  const { items: kinds } = await client.call('kind-list', {})
  const defined = kinds.map(({ name }) => name).filter(isTeamKind)
  const sections = sectionsWith([...configuration.kinds, ...(source === undefined ? [] : defined)])
  const cluster = await readCluster(context, client, sections, neededRows(client, configuration, kinds))
  const { changes, prunable } = compare(configuration, sections, cluster, prune)
  const cause = reason ?? `hivemind apply${source === undefined ? '' : ` of the source ${source}`}`
  const plan = new Plan(changes, { context, client, cluster, source, reason: cause })
  await plan.check(isPlanOnly)
  const missingSecrets = secrets.filter(name => !cluster.secrets.includes(name))
  const all = [...entries.values()].reduce((sum, { length }) => sum + length, 0)
  const unchanged = all - plan.steps.filter(({ change }) => change.wanted !== undefined).length
  return { plan, summarise: (): Summary => ({ source, steps: plan.steps, unchanged, prunable, missingSecrets }) }
}
