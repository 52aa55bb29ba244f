/** Agent discovery: by flag, by environment, by context, in the default directories, then in a running lab. */
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { HivemindError, SYSTEM_DATA_DIRECTORY } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import { contextNamed, type NamedContext, readContexts } from './contexts.ts'

export type Environment = Readonly<Record<string, string | undefined>>

export interface AgentLocation {
  /** Absolute path; `init`, `join` and `agent` work here. */
  readonly dataDir: string
  /** Address of the agent's API. */
  readonly addr: string
  /** How the agent was found. */
  readonly from: 'flag' | 'environment' | 'context' | 'default' | 'lab'
  /** The saved context, if the cluster is a remote one. */
  readonly context?: NamedContext
}

export const socketAddr = (dataDir: string): string => `unix://${join(dataDir, 'agent.sock')}`

/** `~/.hivemind/lab`. */
export const defaultLabDir = (env: Environment): string => join(env['HOME'] || homedir(), '.hivemind', 'lab')

/** `/var/lib/hivemind` for root, `~/.hivemind/agent` for other users. */
export const defaultDataDir = (env: Environment, root = process.getuid?.() === 0): string =>
  root ? SYSTEM_DATA_DIRECTORY : join(env['HOME'] || homedir(), '.hivemind', 'agent')

export interface GivenLocation {
  readonly 'data-dir': string | undefined
  readonly addr: string | undefined
  readonly context?: string | undefined
}

/**
 * Find the agent that a command is about.
 *
 * @throws {HivemindError} HIVE_CLI_USAGE for an unknown context, or one together with an address
 */
export function findAgent(given: GivenLocation, env: Environment): AgentLocation {
  const byDefault = defaultDataDir(env)
  const named = given['data-dir'] ?? (env['HIVEMIND_DATA_DIR']?.replace(/[\r\n]+$/, '') || undefined)
  const dataDir = resolve(named ?? byDefault)
  if (given.addr !== undefined || given['data-dir'] !== undefined) {
    if (given.context !== undefined) throw usage('--context selects a different agent than --addr or --data-dir')
    return { dataDir, addr: given.addr === undefined ? socketAddr(dataDir) : addrOf(given.addr), from: 'flag' }
  }
  const asked = given.context ?? env['HIVEMIND_CONTEXT']?.trim()
  if (asked) return inContext(dataDir, contextNamed(env, asked))
  const addr = env['HIVEMIND_ADDR']?.trim()
  if (addr) return { dataDir, addr: addrOf(addr), from: 'environment' }
  if (named !== undefined) return { dataDir, addr: socketAddr(dataDir), from: 'environment' }
  const { current } = readContexts(env)
  if (current !== null) return inContext(dataDir, contextNamed(env, current))
  const lab = join(defaultLabDir(env), 'a')
  if (!existsSync(join(byDefault, 'agent.json')) && existsSync(join(lab, 'agent.sock')))
    return { dataDir, addr: socketAddr(lab), from: 'lab' }
  return { dataDir, addr: socketAddr(dataDir), from: 'default' }
}

const inContext = (dataDir: string, context: NamedContext): AgentLocation => ({
  dataDir,
  addr: context.addr,
  from: 'context',
  context
})

const usage = (message: string): HivemindError =>
  new HivemindError(errorOf('HIVE_CLI_USAGE', message, { hint: 'Use one of them.' }))

/** Whether the address is the socket in the data directory, so that the agent runs on this node. */
export const isLocal = ({ addr, dataDir }: AgentLocation): boolean => addr === socketAddr(dataDir)

const addrOf = (text: string): string =>
  text.includes('://') ? text : text.includes('/') ? `unix://${resolve(text)}` : `http://${text}`
