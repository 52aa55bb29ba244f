/** Says what an order takes away, the heaviest first, and asks the user before the order is sent. */

import type { Context } from '@hivemind/command'
import { askToGoOn, confirm, confirmOnTerminal } from '@hivemind/command/input'
import { paint, printable } from '@hivemind/command/output'
import { type Consequence, heaviestFirst, type Plan } from '@hivemind/contracts'
import { askDeployer } from './requests.ts'

export interface Consent {
  readonly yes: boolean
  /** What the command itself destroys, such as "remove the application shop". The user must type the name for it. */
  readonly action?: string | undefined
  /** Whether a script, which cannot be asked, is refused without `--yes`. By default it goes on. */
  readonly refusesScripts?: boolean
  /** Whether interruptions are what the command is for, so that they are no reason to ask. */
  readonly expectsInterruptions?: boolean
}

/** A line has the kind of its list if the client has added it, or if the deployer is of release 0.1.5 or older. */
const DEFAULT_KINDS = [
  ['losses', 'deletes'],
  ['announcements', 'unprotects'],
  ['warnings', 'warning']
] as const

function warningsOf(plan: Plan): Consequence[] {
  const kinds = new Map(plan.consequences?.map(({ text, kind }) => [text, kind]))
  return heaviestFirst(
    DEFAULT_KINDS.flatMap(([field, kind]) =>
      [...new Set(plan[field])].map(text => ({ kind: kinds.get(text) ?? kind, field, text }))
    )
  )
}

/** Scripts read the `warnings` of a plan from stdout, and what it takes away from stderr. */
function print({ output, progress }: Context, { field, text }: Consequence): void {
  const line = printable(text)
  if (field === 'losses') progress.print(`warning: this deletes ${line}`)
  else if (field === 'announcements') progress.print(`warning: this ${line}`)
  else if (output.form === 'table') output.write(`${paint(output.style, 'yellow', 'warning:')} ${line}\n`)
  else progress.print(`warning: ${line}`)
}

/**
 * Print the warnings of a plan, and ask at most one question: for the name of the application if data is destroyed,
 * and for a yes if anything else is taken away.
 *
 * @param tried - the dry run of the order. One that is refused takes nothing away.
 * @throws {HivemindError} HIVE_CLI_UNCONFIRMED
 */
export async function announcePlan(context: Context, tried: Plan, consent: Consent): Promise<void> {
  const { app, refusals, losses = [] } = tried
  const isRefused = refusals.length > 0
  const warnings = warningsOf(tried).filter(({ field }) => !isRefused || field === 'warnings')
  context.progress.clear()
  for (const warning of warnings) print(context, warning)
  if (consent.yes) return

  const deletesData = !isRefused && losses.length > 0
  if (consent.action !== undefined || deletesData) {
    const ask = consent.refusesScripts ? confirm : confirmOnTerminal
    return await ask(context, false, app, consent.action ?? `delete that data of ${app}`)
  }
  const harmless = consent.expectsInterruptions ? ['warning', 'interrupts'] : ['warning']
  if (!isRefused && warnings.some(({ kind }) => !harmless.includes(kind))) await askToGoOn(context)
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

export async function announceOrder(context: Context, ask: string, input: object, yes: boolean): Promise<void> {
  const tried = await askDeployer<Plan>(context, ask, input, { dryRun: true })
  await announcePlan(context, tried, consentFor(ask, tried, yes))
}
