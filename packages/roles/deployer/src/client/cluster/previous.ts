/** What the commands about applications do for a deployer of release 0.1.8. */
import { HivemindError, type Loss } from '@hivemind/base'
import { type Context, errorOf } from '@hivemind/command'
import type { AskOptions } from '@hivemind/command/roles'
import { type ApplyRequest, type Plan, type RevealedVariable, revealedVariableLoss } from '@hivemind/contracts'
import { keptTraits, replacedProject, type Traits } from '../../releases/consequences/other-project.ts'
import { endedBackup, endedStandby } from '../../releases/protection.ts'
import { openedCopy } from '../../restores/copies.ts'
import { askDeployer, fetchStatus } from './requests.ts'

const declinesKey = (error: unknown, key: string): boolean =>
  error instanceof HivemindError && new RegExp(`Unrecognized key.*"${key}"`).test(error.message)

/**
 * Ask `app-apply`. A deployer of release 0.1.8 declines `revealed`, and is asked again without it.
 *
 * @throws {HivemindError} HIVE_CLI_REFUSED if that deployer declines `backups`
 */
export async function askToApply(context: Context, request: ApplyRequest, options: AskOptions): Promise<Plan> {
  try {
    return await askDeployer(context, 'app-apply', request, options)
  } catch (error) {
    if (declinesKey(error, 'backups')) {
      const message =
        'release 0.1.8 supports neither "backup: none" nor schedules for volumes that no service names; upgrade all nodes'
      throw new HivemindError(errorOf('HIVE_CLI_REFUSED', message))
    }
    const { revealed, ...unchecked } = request
    if (revealed !== undefined && declinesKey(error, 'revealed')) return await askToApply(context, unchecked, options)
    throw error
  }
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
