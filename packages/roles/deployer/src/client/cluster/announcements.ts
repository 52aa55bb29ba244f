/** Says what an order takes away, before it is sent. */
import type { Context } from '@hivemind/command'
import { announce, confirmOnTerminal } from '@hivemind/command/input'
import { printable } from '@hivemind/command/output'
import { announcementsOf, type Plan } from '@hivemind/contracts'
import { askDeployer } from './requests.ts'

/** @param tried - the dry run of the order. One that is refused takes nothing away. */
export async function announcePlan (context: Context, tried: Plan, yes: boolean): Promise<void> {
  const { app, refusals, losses = [] } = tried
  if (refusals.length > 0) return
  await announce(context, announcementsOf(tried), { yes: yes || losses.length > 0 })
  if (losses.length > 0) await confirmOnTerminal(context, yes, app, `delete ${printable(losses.join('; and '))}`)
}

export async function announceOrder (context: Context, ask: string, input: object, yes: boolean): Promise<void> {
  await announcePlan(context, await askDeployer<Plan>(context, ask, input, { dryRun: true }), yes)
}
