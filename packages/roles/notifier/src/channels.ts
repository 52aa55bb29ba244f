/** The channels that are set up, and how each sends a message. */
import { readFileSync } from 'node:fs'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import type { Context } from '@hivemind/role'
import { checkMailServer, checkWebHook, pingMonitor, postJson, sendMail, urlIn } from '@hivemind/system/notices'
import { type Channel, type Config, HEARTBEAT_SECRET, SECRETS } from './config.ts'
import type { Message } from './notices.ts'

export interface Sender {
  /** @returns the recipients that the server has refused, if it has accepted at least one other */
  readonly send: (message: Message) => Promise<readonly string[]>
  /** Try the channel without disturbing anybody. */
  readonly check: () => Promise<void>
}

/**
 * Read the secret of a channel, and return its sender.
 *
 * @returns null if the channel is not set up
 * @throws if its setup is incomplete, or its secret cannot be read
 */
export async function openChannel(channel: Channel, context: Context<Config>): Promise<Sender | null> {
  const {
    secret,
    config: { mail, caFile },
    signal
  } = context
  const url = await urlIn(secret, SECRETS[channel])
  if (url !== null) trustStore.trust(caFile)
  if (channel === 'webhook') {
    return url === null
      ? null
      : {
          send: async message => await postJson(url, { ...message, text: inert(message.text) }, signal).then(() => []),
          check: async () => await checkWebHook(url)
        }
  }
  if (url === null && mail === undefined) return null
  if (url === null) throw new Error(`the mail setting needs the secret ${SECRETS.mail}, which is not set`)
  if (mail === undefined) throw new Error(`the secret ${SECRETS.mail} needs the mail setting, with from and to`)
  return {
    send: async ({ id, subject, text }) => await sendMail(url, { ...mail, id, subject, text }, true),
    check: async () => await checkMailServer(url)
  }
}

export type Ping = (signal: AbortSignal) => Promise<void>

/** @returns null if no heartbeat is set up */
export async function openMonitor({ secret, config }: Context<Config>): Promise<Ping | null> {
  const url = await urlIn(secret, HEARTBEAT_SECRET)
  if (url === null) return null
  trustStore.trust(config.caFile)
  return async signal => await pingMonitor(url, signal)
}

/** Sets the trusted CAs for the whole process, which is safe because the role makes no other connections. */
class TrustStore {
  #own: string | undefined

  trust(caFile: string | undefined): void {
    const own = caFile === undefined ? [] : certificatesIn(caFile)
    if (own.join() === this.#own) return // Node would parse hundreds of certificates again, and block meanwhile.
    const known = (['bundled', 'system', 'extra'] as const).flatMap(store => getCACertificates(store))
    setDefaultCACertificates([...known, ...own])
    this.#own = own.join()
  }
}

/** The holder and the commands share it, because Node has one list of CAs for the process. */
const trustStore = new TrustStore()

function certificatesIn(file: string): readonly string[] {
  const found = readFileSync(file, 'utf8').match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
  if (found === null) throw new Error(`${file} contains no PEM certificate`)
  return found
}

/** Defuse a text for chat services, which read `<!channel>` and `@all` as mentions, and `<URL|text>` as a link. */
const inert = (text: string): string => text.replace(/<(?=\S)|@(?=(all|channel|everyone|here)\b)/gi, '$& ')
