/** Accounts at the providers of the list: their settings, their tokens, and what roles do with them. */
import * as z from 'zod'
import type { Cloud, Provider } from './cloud.ts'
import { HttpClient } from './http-client.ts'
import * as list from './providers/index.ts'

export type CloudName = keyof typeof list
const clouds: Readonly<Record<CloudName, Cloud>> = list
export const CLOUD_NAMES = Object.keys(clouds).sort() as [CloudName, ...CloudName[]]

/** Base URL of the public API of a provider. */
export const publicUrl = (name: CloudName): string => clouds[name].url

/** Tokens are secrets: settings are in the log, where everybody reads them. */
const tokenSecret = (name: CloudName): string => `${name}-token`
export const TOKEN_SECRETS: readonly string[] = CLOUD_NAMES.map(tokenSecret)

function isSafe (text: string): boolean {
  const url = URL.parse(text)
  if (url === null) return false
  const isLocal = /^(127\.\d+\.\d+\.\d+|\[::1\]|localhost)$/.test(url.hostname)
  return (
    (url.protocol === 'https:' || (url.protocol === 'http:' && isLocal)) && url.search === '' && url.username === ''
  )
}

const settingOf = (name: CloudName) => z.strictObject({
  url: z.url().refine(isSafe, { error: 'expected https://, or http:// on this machine, without user or query' })
    .describe(`Base URL of the API: ${publicUrl(name)}. The token is sent nowhere else.`)
}).optional().describe(`Account at ${clouds[name].title}. Its token is the secret ${tokenSecret(name)}.`)

/** Fields of the setting `providers` of a role. */
export const accountSettings = Object.fromEntries(CLOUD_NAMES.map(name => [name, settingOf(name)])) as
  Record<CloudName, ReturnType<typeof settingOf>>

/** The part of a role's context that leads to its accounts. */
export interface AccountContext {
  readonly config: { readonly providers: { readonly [Name in CloudName]?: { readonly url: string } | undefined } }
  readonly secret: (name: string) => Promise<string>
  readonly signal: AbortSignal
}

const SERVER_TIMEOUT_MS = 30_000
/** Clients wait while an address is assigned, so a request without an answer is repeated sooner. */
const ADDRESS_TIMEOUT_MS = 10_000

async function connect (
  name: CloudName, { config, secret, signal }: AccountContext, timeoutMs: number
): Promise<HttpClient> {
  const url = config.providers[name]?.url
  if (url === undefined) throw new Error(`the settings of the role have no provider "${name}"`)
  const token = (await secret(tokenSecret(name))).trim()
  return new HttpClient({ url, token, secret: tokenSecret(name), signal, timeoutMs })
}

/** The servers and prices of an account. @throws when its setting or its token is missing */
export const openServers = async (
  name: CloudName, context: AccountContext, timeoutMs = SERVER_TIMEOUT_MS
): Promise<Provider> => clouds[name].servers(await connect(name, context, timeoutMs))

/**
 * Send the traffic of a reserved address to the server with that name, unless that is so already.
 *
 * @param confirm - called right before something is changed; throws if this node may not have the address any more
 */
export async function assignAddress (
  name: CloudName, context: AccountContext, ip: string, server: string, confirm: () => void
): Promise<void> {
  const addresses = clouds[name].addresses(await connect(name, context, ADDRESS_TIMEOUT_MS))
  const assignment = await addresses.find(ip, server)
  if (assignment.present === assignment.wanted) return
  confirm()
  await addresses.assign(assignment)
}
