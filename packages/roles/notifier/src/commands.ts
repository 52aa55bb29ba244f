/** `hivemind notice`. */
import { randomUUID } from 'node:crypto'
import { type Ask, type CommandInput, defineAsk, incomplete } from '@hivemind/role'
import * as z from 'zod'
import { openChannel, openMonitor } from './channels.ts'
import { CHANNELS, type Channel, type Config, SECRETS } from './config.ts'
import type { NotifierContext } from './holder.ts'
import type { NotifierView } from './view.ts'

/** @returns the recipients that were refused; null if the channel is not set up */
async function tryChannel(channel: Channel | 'heartbeat', context: NotifierContext): Promise<readonly string[] | null> {
  if (channel === 'heartbeat') {
    const ping = await openMonitor(context)
    return ping === null ? null : await ping(context.signal).then(() => [])
  }
  const { name: cluster } = context.cluster
  const text = `${cluster}: this is a test notice from hivemind`
  const sender = await openChannel(channel, context)
  return sender === null ? null : await sender.send({ id: randomUUID(), cluster, subject: text, text, notices: [] })
}

async function sendTest(context: NotifierContext): Promise<object[]> {
  const results = (
    await Promise.all(
      [...CHANNELS, 'heartbeat' as const].map(async channel => {
        try {
          const refused = await tryChannel(channel, context)
          if (refused === null) return []
          return [{ channel, result: refused.length === 0 ? 'sent' : `sent, but not to ${refused.join(', ')}` }]
        } catch (error) {
          return [{ channel, result: (error as Error).message }]
        }
      })
    )
  ).flat()
  if (results.length === 0)
    throw new Error(`no channel is set up; set the secret ${SECRETS.webhook}, or ${SECRETS.mail} and the mail setting`)
  if (results.every(({ result }) => result === 'sent')) return results
  throw incomplete(results.map(({ channel, result }) => `${channel}: ${result}`).join('; '))
}

export const asks: Readonly<Record<string, Ask<Config, NotifierView>>> = {
  'notice-test': defineAsk(z.strictObject({}), async (_input, context) => await sendTest(context), {
    needs: 'operator',
    allowsStale: true
  })
}

export const commands: Readonly<Record<string, CommandInput>> = {
  'notice test': {
    about: 'Send a test alert to each configured channel.',
    examples: ['hivemind notice test'],
    columns: ['channel', 'result']
  }
}
