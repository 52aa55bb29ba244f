/** Opens the accounts at the shipped providers, from a role's settings and the secrets with the API tokens. */
import * as z from 'zod'
import type { Cloud, Power, Provider } from './cloud.ts'
import { HttpClient } from './http-client.ts'
import * as list from './providers/index.ts'

export type CloudName = keyof typeof list
const clouds: Readonly<Record<CloudName, Cloud>> = list
export const CLOUD_NAMES = Object.keys(clouds).sort() as [CloudName, ...CloudName[]]

/** Base URL of the public API of a provider. */
export const publicUrl = (name: CloudName): string => clouds[name].url

/** A token is kept in a secret, because every node can read the settings in the log. */
const tokenSecret = (name: CloudName): string => `${name}-token`
export const TOKEN_SECRETS: readonly string[] = CLOUD_NAMES.map(tokenSecret)
/** The token that powers servers off. The cluster gives a secret with such a name only to voters. */
const powerSecret = (name: CloudName): string => `hivemind-voters-${name}-token`
export const POWER_SECRETS: readonly string[] = CLOUD_NAMES.map(powerSecret)

function isSafe(text: string): boolean {
  const url = URL.parse(text)
  if (url === null) return false
  const isLocal = /^(127\.\d+\.\d+\.\d+|\[::1\]|localhost)$/.test(url.hostname)
  return (
    (url.protocol === 'https:' || (url.protocol === 'http:' && isLocal)) && url.search === '' && url.username === ''
  )
}

const settingOf = (name: CloudName, secret: string) =>
  z
    .strictObject({
      url: z
        .url()
        .refine(isSafe, { error: 'expected https://, or http:// on this machine, with no user name or query string' })
        .describe(`Base URL of the API: ${publicUrl(name)}. The token is sent nowhere else.`)
    })
    .optional()
    .describe(`Account at ${clouds[name].title}. Its token is the secret ${secret}.`)

const settingsWith = (secretOf: (name: CloudName) => string) =>
  Object.fromEntries(CLOUD_NAMES.map(name => [name, settingOf(name, secretOf(name))])) as Record<
    CloudName,
    ReturnType<typeof settingOf>
  >

/** Fields of the setting `providers` of a role. */
export const accountSettings = settingsWith(tokenSecret)
export const powerSettings = settingsWith(powerSecret)

/** The part of a role's context that leads to its accounts. */
export interface AccountContext {
  readonly config: { readonly providers: { readonly [Name in CloudName]?: { readonly url: string } | undefined } }
  readonly secret: (name: string) => Promise<string>
  readonly signal: AbortSignal
}

const SERVER_TIMEOUT_MS = 30_000
/** Clients wait while an address is assigned or a server is powered off, so such a request is repeated sooner. */
const FAILOVER_TIMEOUT_MS = 10_000

async function connect(
  name: CloudName,
  { config, secret, signal }: AccountContext,
  timeoutMs: number,
  secretName = tokenSecret(name)
): Promise<HttpClient> {
  const url = config.providers[name]?.url
  if (url === undefined) throw new Error(`the role settings do not define the provider "${name}"`)
  const token = (await secret(secretName)).trim()
  return new HttpClient({ url, token, secret: secretName, signal, timeoutMs })
}

/** The servers and prices of an account. @throws when its setting or its token is missing */
export async function openServers(
  name: CloudName,
  context: AccountContext,
  timeoutMs = SERVER_TIMEOUT_MS
): Promise<Provider> {
  const http = await connect(name, context, timeoutMs)
  return { ...clouds[name].servers(http), account: http.fingerprint }
}

/** @throws when the setting or the token of the account is missing */
export const openPower = async (name: CloudName, context: AccountContext): Promise<Power> =>
  clouds[name].power(await connect(name, context, FAILOVER_TIMEOUT_MS, powerSecret(name)))

/**
 * Send the traffic of a reserved address to the server with that name, unless that is so already.
 *
 * @param confirm - called right before something is changed; throws if this node may not have the address any more
 */
export async function assignAddress(
  name: CloudName,
  context: AccountContext,
  ip: string,
  server: string,
  confirm: () => void
): Promise<void> {
  const addresses = clouds[name].addresses(await connect(name, context, FAILOVER_TIMEOUT_MS))
  const assignment = await addresses.find(ip, server)
  if (assignment.present === assignment.wanted) return
  confirm()
  await addresses.assign(assignment)
}
