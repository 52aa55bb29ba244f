/** Saves a new context, for `context add` and `setup`. */
import { existsSync } from 'node:fs'
import { hostname, userInfo } from 'node:os'
import { join } from 'node:path'
import { SETUP_TOKEN_PREFIX } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import {
  changeContexts,
  defaultDataDir,
  dial,
  type Environment,
  forgetVoters,
  proxyOption,
  readContexts,
  type SavedContext
} from '@hivemind/command'

/**
 * Save a context. It becomes the default if there is none, and this machine has no agent of its own.
 *
 * @returns whether it is the default
 */
export function saveContext(env: Environment, name: string, saved: SavedContext): boolean {
  const current = readContexts(env).current ?? (existsSync(join(defaultDataDir(env), 'agent.json')) ? null : name)
  forgetVoters(env, name)
  changeContexts(env, ({ contexts }) => ({ current, contexts: { ...contexts, [name]: saved } }))
  return current === name
}

export const contextUseText = (name: string, isUsed: boolean): string =>
  isUsed ? 'commands use it now' : `use it with --context ${name}, or: hivemind context use ${name}`

/** With two parts of this length, the name of a token stays within its 63 characters. */
const PART_MAX = 20

/** The name of the token that `setup` makes. It tells an admin and the log whose token it is. */
export function setupTokenName(id: string, env: Environment, computer = hostname()): string {
  const parts = [env['SUDO_USER'] || env['USER'] || accountName(), computer.split('.')[0] ?? ''].flatMap(
    text =>
      text
        .toLowerCase()
        .slice(0, PART_MAX)
        .match(/[a-z0-9]+/g) ?? []
  )
  return SETUP_TOKEN_PREFIX + [...parts, id].join('-')
}

/** An account in a container may have no name. */
function accountName(): string {
  try {
    return userInfo().username
  } catch {
    return ''
  }
}

interface LinkedAgent {
  readonly host: string
  readonly port: number
  readonly pin: string
}

const isUnreachable = (error: unknown): error is HivemindError =>
  error instanceof HivemindError && (error.code === 'HIVE_AGENT_UNREACHABLE' || error.code === 'HIVE_TIMEOUT')

/**
 * Find the way to the agent of a link: through the proxy of the environment, or else directly, because a proxy for the
 * internet often refuses a private address or our port. This does not use up the link.
 */
export async function reachAgent(
  { host, port, pin }: LinkedAgent,
  env: Environment,
  timeoutMs: number
): Promise<SavedContext> {
  const { pinnedCertificate, urlOf } = await import('@hivemind/api/internal')
  const addr = urlOf({ host, port })
  const attempt = async (way: SavedContext): Promise<SavedContext> => {
    const via = proxyOption(addr, way, env)
    const trust = pin === '' ? {} : { certificate: await pinnedCertificate(host, port, pin, via.proxy) }
    const client = await dial(addr, timeoutMs, { ...trust, ...via })
    await client.call('livez').finally(() => client.close())
    return { ...way, ...trust }
  }
  const proxied = { addr, usesProxy: true }
  let proxyError: Error | undefined
  try {
    if (!env['HIVEMIND_PROXY'] && 'proxy' in proxyOption(addr, proxied, env)) return await attempt(proxied)
  } catch (error) {
    proxyError = error as Error
  }
  return await attempt({ addr }).catch((error: unknown) => {
    if (!isUnreachable(error)) throw error
    const message = proxyError === undefined ? error.message : `${error.message}; ${proxyError.message}`
    const hint = `Check that the agent runs on ${host}, and that its port ${port} can be reached from here.`
    throw new HivemindError({ ...error.details, message, hint }, { cause: proxyError ?? error })
  })
}
