/** `hivemind notice`. */
import { randomUUID } from 'node:crypto'
import { type Ask, type CommandInput, defineAsk, incomplete } from '@hivemind/role'
import * as z from 'zod'
import { openChannel } from './channels.ts'
import { CHANNELS, type Config, SECRETS } from './config.ts'
import type { NotifierContext } from './holder.ts'
import type { NotifierView } from './view.ts'

async function sendTest (context: NotifierContext): Promise<object[]> {
  const { name: cluster } = context.cluster
  const text = `${cluster}: this is a test of the notices of hivemind`
  const results = (await Promise.all(CHANNELS.map(async channel => {
    try {
      const send = await openChannel(channel, context)
      if (send === null) return []
      const refused = await send({ id: randomUUID(), cluster, subject: text, text, notices: [] })
      return [{ channel, result: refused.length === 0 ? 'sent' : `sent, but not to ${refused.join(', ')}` }]
    } catch (error) { return [{ channel, result: (error as Error).message }] }
  }))).flat()
  if (results.length === 0)
    throw new Error(`no channel is set up; set the secret ${SECRETS.webhook}, or ${SECRETS.mail} and the setting mail`)
  if (results.every(({ result }) => result === 'sent')) return results
  throw incomplete(results.map(({ channel, result }) => `${channel}: ${result}`).join('; '))
}

export const asks: Readonly<Record<string, Ask<Config, NotifierView>>> = {
  'notice-test': defineAsk(z.strictObject({}), async (_input, context) => await sendTest(context), {
    needs: 'operator'
  })
}

export const commands: Readonly<Record<string, CommandInput>> = {
  'notice test': {
    about: 'Send a test message on each channel that is set up.', examples: ['hivemind notice test'],
    columns: ['channel', 'result']
  }
}
