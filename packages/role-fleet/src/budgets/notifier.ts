/** Sends notices to a web hook, and by e-mail. */

import { MAIL_SECRET, WEBHOOK_SECRET } from '../config.ts'
import type { FleetContext } from '../machines/provisioner.ts'
import type { BudgetNotice, Channel } from './budget-notices.ts'

export type Notifier = (channel: Channel, notice: BudgetNotice, context: FleetContext) => Promise<boolean>

const TIMEOUT_MS = 10_000

/** @returns false when the channel is not set up. @throws when the notice was not accepted */
export const notify: Notifier = async (channel, notice, context) => {
  const url = await secretIfAny(context, channel === 'mail' ? MAIL_SECRET : WEBHOOK_SECRET)
  if (url === null) return false
  return channel === 'mail' ? await sendMail(url, notice, context) : await post(url, notice, context)
}

async function post (url: string, notice: BudgetNotice, { signal }: FleetContext): Promise<boolean> {
  const response = await fetch(url, {
    method: 'POST', redirect: 'error', headers: { 'content-type': 'application/json' }, body: JSON.stringify(notice),
    signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)])
  }).catch((error: Error) => {
    // The URL may contain a key, and some errors quote it.
    throw new Error(`the web hook did not answer: ${error.cause instanceof Error ? error.cause.message : error.name}`)
  })
  await response.body?.cancel()
  if (!response.ok) throw new Error(`the web hook answered ${response.status}`)
  return true
}

async function sendMail (
  url: string, { id, text }: BudgetNotice, { config: { mail } }: FleetContext
): Promise<boolean> {
  if (mail === undefined) return false
  const { createTransport } = await import('nodemailer')
  const transport = createTransport({
    url, connectionTimeout: TIMEOUT_MS, greetingTimeout: TIMEOUT_MS, socketTimeout: TIMEOUT_MS
  })
  try {
    await transport.sendMail({
      from: mail.from, to: [...mail.to], subject: text.slice(0, 200), text: `${text}\n`,
      messageId: `<${id}@hivemind.invalid>`
    })
    return true
  } finally { transport.close() }
}

async function secretIfAny ({ secret }: FleetContext, name: string): Promise<string | null> {
  try {
    return (await secret(name)).trim()
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === 'HIVE_SECRET_UNKNOWN') return null
    throw error
  }
}
