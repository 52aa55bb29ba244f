/** Sends the notices about budgets to the fleet's own web hook and mail server, which release 0.1.1 offered. */
import { postJson, sendMail, urlIn } from '@hivemind/system/notices'
import { MAIL_SECRET, WEBHOOK_SECRET } from '../config.ts'
import type { FleetContext } from '../machines/provisioner.ts'
import type { BudgetNotice, Channel } from './budget-notices.ts'

export type Notifier = (channel: Channel, notice: BudgetNotice, context: FleetContext) => Promise<boolean>

/** @returns false when the channel is not set up. @throws when the notice was not accepted */
export const notify: Notifier = async (channel, notice, { secret, config: { mail }, signal }) => {
  const url = await urlIn(secret, channel === 'mail' ? MAIL_SECRET : WEBHOOK_SECRET)
  if (url === null) return false
  if (channel === 'webhook') await postJson(url, notice, signal)
  else if (mail === undefined) return false
  else await sendMail(url, { ...mail, id: notice.id, subject: notice.text, text: notice.text })
  return true
}
