/**
 * Stores the access tokens of `hivemind auth login`. The token for a context is saved with that context, and any other
 * token under the address of its agent.
 */
import { type Contexts, changeContexts } from './contexts.ts'
import type { AgentLocation, Environment } from './discovery.ts'
import { proxyOption } from './http-proxy.ts'
import { knownVoters } from './known-voters.ts'
import { readPrivate, writePrivate } from './private-file.ts'

type Tokens = Readonly<Record<string, string>>

const FILE = 'credentials.json'

/** What a connection to the agent needs. */
export interface Credentials {
  readonly token?: string
  /** PEM of the certificate that the agent made for itself. */
  readonly certificate?: string
  /** URL of the HTTP proxy on the way. */
  readonly proxy?: string
}

function credentialsFor({ addr, context }: AgentLocation, env: Environment): Credentials {
  const token = env['HIVEMIND_TOKEN'] ?? context?.token ?? readPrivate<Tokens>(env, FILE, {})[addr]
  const certificate = context?.certificate
  return {
    ...(token === undefined ? {} : { token }),
    ...(certificate === undefined ? {} : { certificate }),
    ...proxyOption(addr, context, env)
  }
}

export interface Destination extends Credentials {
  readonly addr: string
}

/**
 * Where to connect, and with which credentials. In a context, that is a voter which answers.
 *
 * @throws {HivemindError} HIVE_AGENT_UNREACHABLE, HIVE_TIMEOUT, HIVE_API_UNTRUSTED if none does
 */
export async function destinationOf(
  location: AgentLocation,
  env: Environment,
  deadlineMs: number,
  signal?: AbortSignal
): Promise<Destination> {
  const { addr, context } = location
  const credentials = credentialsFor(location, env)
  if (context === undefined || !addr.startsWith('https://')) return { addr, ...credentials }
  const { chooseGateway } = await import('./failover.ts')
  const { token = '' } = credentials
  const gateway = await chooseGateway(context, { env, token, deadlineMs, signal })
  return { ...gateway, ...(token && { token }), ...proxyOption(gateway.addr, context, env) }
}

/**
 * The same for a command that is about the agent at this very address.
 *
 * @throws {HivemindError} HIVE_API_UNTRUSTED if the context has learned that its node was shut out or removed
 */
export async function ownDestinationOf(location: AgentLocation, env: Environment): Promise<Destination> {
  const { addr, context } = location
  if (context !== undefined && knownVoters(env, context).own?.isExcluded === true)
    throw (await import('./failover.ts')).excludedError(context)
  return { addr, ...credentialsFor(location, env) }
}

/** Keep a token for an agent, or forget it with null. @returns whether there was one before */
export function keepToken({ addr, context }: AgentLocation, token: string | null, env: Environment): boolean {
  if (context !== undefined) {
    const { token: before, name, ...rest } = context
    changeContexts(
      env,
      ({ contexts, ...others }): Contexts => ({
        ...others,
        contexts: { ...contexts, [name]: token === null ? rest : { ...rest, token } }
      })
    )
    return before !== undefined
  }
  const { [addr]: before, ...others } = readPrivate<Tokens>(env, FILE, {})
  if (before === undefined && token === null) return false
  writePrivate(env, FILE, token === null ? others : { ...others, [addr]: token })
  return before !== undefined
}
