/** Says what an order takes away, the heaviest first, and refuses its losses or asks the user before it is sent. */

import { announcementLine, type Loss, lossId, refusedLosses, relayedWarnings, warningLine } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { askToGoOn, canAsk, confirm, confirmOnTerminal, requireAccepted, tryAccepting } from '@hivemind/command/input'
import { paint, printable } from '@hivemind/command/output'
import type { AskOptions } from '@hivemind/command/roles'
import { type Consequence, heaviestFirst, type Plan } from '@hivemind/contracts'
import type { Traits } from '../../releases/consequences/other-project.ts'
import { lossesOfOldPlan } from './previous.ts'
import { askDeployer } from './requests.ts'

export interface Consent {
  readonly yes: boolean
  /** What `tryOrder` has found. `--yes` does not accept these. */
  readonly losses?: readonly Loss[]
  /** What the command itself destroys, such as "remove the application shop". The user must type the name for it. */
  readonly action?: string | undefined
  /** Whether a script, which cannot be asked, is refused without `--yes`. By default it goes on. */
  readonly refusesScripts?: boolean
  /** Whether interruptions are what the command is for, so that they are no reason to ask. */
  readonly expectsInterruptions?: boolean
}

export interface Trial<Answer extends Plan> {
  /** The plan as if all losses were accepted. */
  readonly plan: Answer
  readonly losses: readonly Loss[]
}

/**
 * Send the dry run of an order.
 *
 * @param traits - of the file, for `apply`
 */
export async function tryOrder<Answer extends Plan>(
  context: Context,
  send: (options: AskOptions) => Promise<Answer>,
  traits?: Traits
): Promise<Trial<Answer>> {
  const { result: plan, losses } = await tryAccepting(async accept => await send({ dryRun: true, accept }))
  return { plan, losses: [...losses, ...(await lossesOfOldPlan(context, plan, traits))] }
}

/** The plan for `--dry-run`. @throws {HivemindError} HIVE_LOSS_REFUSED, as the order would in a script */
export async function acceptedPlan<Answer extends Plan>(
  context: Context,
  { plan, losses }: Trial<Answer>
): Promise<Answer> {
  await requireAccepted(context, losses, { dryRun: true })
  return plan
}

/** A line has the kind of its list if the client has added it. */
const DEFAULT_KINDS = [
  ['losses', 'deletes'],
  ['announcements', 'unprotects'],
  ['warnings', 'warning']
] as const

/** A loss that has yet to be accepted is left out, because the question lists it. */
function warningsOf(plan: Plan, accepted: ReadonlySet<string>): Consequence[] {
  const known = new Map(plan.consequences?.map(one => [one.text, one]))
  return heaviestFirst(
    DEFAULT_KINDS.flatMap(([field, kind]) =>
      [...new Set(plan[field])].map((text): Consequence => ({ kind, ...known.get(text), field, text }))
    )
  ).filter(({ loss }) => loss === undefined || accepted.has(lossId(loss)))
}

/** Scripts read the `warnings` of a plan from stdout, and what it takes away from stderr. */
function print({ output, progress }: Context, { field, text }: Consequence): void {
  for (const warning of relayedWarnings([printable(field === 'losses' ? `deletes ${text}` : text)])) {
    if (field !== 'warnings') progress.print(announcementLine(warning))
    else if (output.form !== 'table') progress.warn(warning)
    else output.write(`${warningLine(warning, label => paint(output.style, 'yellow', label))}\n`)
  }
}

/**
 * Print the warnings of a plan, and ask at most one question: about its losses, or else for the name of the application
 * if data is destroyed, or else for a yes if anything is interrupted.
 *
 * @param tried - the dry run of the order. One that is refused takes nothing away.
 * @throws {HivemindError} HIVE_LOSS_REFUSED, HIVE_CLI_UNCONFIRMED
 */
export async function announcePlan(context: Context, tried: Plan, consent: Consent): Promise<void> {
  const { app, refusals, losses = [] } = tried
  const isRefused = refusals.length > 0
  const hasQuestion = refusedLosses(consent.losses ?? [], context.accepted).length > 0 && canAsk(context)
  if (!hasQuestion) await requireAccepted(context, consent.losses ?? [])
  const warnings = warningsOf(tried, context.accepted).filter(({ field }) => !isRefused || field === 'warnings')
  context.progress.clear()
  for (const warning of warnings) print(context, warning)
  if (hasQuestion) {
    if (consent.action !== undefined) context.progress.print(`This will ${consent.action}.`)
    return await requireAccepted(context, consent.losses ?? [])
  }
  if (consent.yes) return

  const deletesData = !isRefused && losses.length > 0
  if (consent.action !== undefined || deletesData) {
    const ask = consent.refusesScripts ? confirm : confirmOnTerminal
    return await ask(context, false, app, consent.action ?? `delete that data of ${app}`)
  }
  const harmless = consent.expectsInterruptions ? ['warning', 'interrupts'] : ['warning']
  if (!isRefused && warnings.some(({ kind, loss }) => loss === undefined && !harmless.includes(kind)))
    await askToGoOn(context)
}

/** What an order that is no restore and no removal needs from its user. */
export function consentFor(ask: string, { consequences = [] }: Plan, yes: boolean): Consent {
  return {
    yes,
    // After `docker compose stop` those files are still there, so no script can have meant to lose them.
    refusesScripts: ask === 'app-stop' && consequences.some(({ isReported }) => isReported),
    expectsInterruptions: ask === 'app-restart'
  }
}

const tryAsk = async <Answer extends Plan>(context: Context, ask: string, input: object): Promise<Trial<Answer>> =>
  await tryOrder(context, async options => await askDeployer<Answer>(context, ask, input, options))

/** Send an order once its user has agreed to what it takes away, or only its dry run. */
export async function sendAnnounced<Answer extends Plan>(
  context: Context,
  ask: string,
  input: object,
  { yes, dryRun, ...options }: AskOptions & Pick<Consent, 'yes'>
): Promise<Answer> {
  const trial = await tryAsk<Answer>(context, ask, input)
  if (dryRun) return await acceptedPlan(context, trial)
  await announcePlan(context, trial.plan, { ...consentFor(ask, trial.plan, yes), losses: trial.losses })
  return await askDeployer<Answer>(context, ask, input, options)
}
