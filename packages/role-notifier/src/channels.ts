/** The channels that are set up, and how each sends a message. */
import type { Context } from '@hivemind/role'
import { postJson, sendMail, urlIn } from '@hivemind/system/notices'
import { type Channel, type Config, SECRETS } from './config.ts'
import type { Message } from './message.ts'

export type Send = (message: Message) => Promise<void>

/** @returns null when the channel is not set up. @throws when it is set up by half, or its secret cannot be read */
export async function openChannel (channel: Channel, context: Context<Config>): Promise<Send | null> {
  const { secret, config: { mail }, signal } = context
  const url = await urlIn(secret, SECRETS[channel])
  if (channel === 'webhook')
    return url === null ? null : async message => await postJson(url, { ...message, text: inert(message.text) }, signal)
  if (url === null && mail === undefined) return null
  if (url === null) throw new Error(`the setting mail needs the secret ${SECRETS.mail}, which is not set`)
  if (mail === undefined) throw new Error(`the secret ${SECRETS.mail} needs the setting mail, with from and to`)
  return async ({ id, subject, text }) => await sendMail(url, { ...mail, id, subject, text })
}

/** Chat services read `<!channel>` and `@all` as a call to everybody, and `<URL|text>` as a link. */
const inert = (text: string): string => text.replace(/<(?=\S)|@(?=(all|channel|everyone|here)\b)/gi, '$& ')
