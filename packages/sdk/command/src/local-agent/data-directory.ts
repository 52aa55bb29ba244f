/** The agent's data directory: its settings (agent.json), its last error and the pid of its process. */
import { existsSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { decodeText, type ErrorDetails, EXIT, HivemindError, LIMITS, parseJson, shellWord } from '@hivemind/base'
import { commandLineOf, replaceFileSync } from '@hivemind/system'
import { errorOf } from '../errors.ts'

/** Contents of `agent.json`, which the agent reads when it starts. */
export interface AgentSettings {
  readonly name: string
  /** Without it, the agent listens at the address of the default route. */
  readonly listen?: readonly string[]
  readonly advertise?: readonly string[]
  readonly tickMs?: number
  readonly retainEntries?: number
  readonly logLevel?: string
  readonly start: { readonly vouched?: readonly string[] } & (
    | { readonly type: 'init'; readonly cluster: string; readonly peers?: readonly string[] }
    | {
        readonly type: 'join'
        readonly peers: readonly string[]
        readonly voter: boolean
        readonly replaces?: boolean
        readonly tokenFile?: string
        readonly cluster?: string
      }
  )
}

const file = (dataDir: string, name: string): string => join(dataDir, name)
/** Last errors of an agent whose identity the cluster never accepts again. */
const GONE: ReadonlySet<string> = new Set(['HIVE_MEMBER_LEFT', 'HIVE_MEMBER_CUT', 'HIVE_MEMBER_REMOVED'])
/** Last errors of an agent that is no longer a member. */
const FENCED: ReadonlySet<string> = new Set(['HIVE_MEMBER_LEFT', 'HIVE_MEMBER_CUT'])
/** Longest path of a Unix socket. */
const SOCKET_PATH_BYTES_MAX = 107

/**
 * Write the settings and the join token of a new agent, readable by their owner only.
 *
 * @throws {HivemindError} HIVE_CLI_TAKEN when the directory belongs to an agent, HIVE_CLI_USAGE when its path is too
 * long for a socket
 */
export function writeSettings(dataDir: string, settings: AgentSettings, token: string | null): void {
  const socket = file(dataDir, 'agent.sock')
  if (Buffer.byteLength(socket) > SOCKET_PATH_BYTES_MAX) {
    throw new HivemindError(
      errorOf(
        'HIVE_CLI_USAGE',
        `the socket path ${socket} has ${Buffer.byteLength(socket)} bytes; the maximum is ${SOCKET_PATH_BYTES_MAX}`,
        { hint: 'Choose a shorter --data-dir.' }
      )
    )
  }
  assertUnused(dataDir)
  mkdirSync(dataDir, { recursive: true, mode: 0o700 })
  rmSync(file(dataDir, 'last-error.json'), { force: true })
  if (token !== null) writePrivately(file(dataDir, 'join-token'), `${token}\n`)
  writePrivately(file(dataDir, 'agent.json'), `${JSON.stringify(settings, null, 2)}\n`)
}

/**
 * Check that a directory does not belong to an agent yet.
 *
 * @throws {HivemindError} HIVE_CLI_TAKEN
 */
export function assertUnused(dataDir: string): void {
  const pid = runningPid(dataDir)
  if (pid !== null && pid !== waitingPid(dataDir))
    throw new HivemindError(
      errorOf('HIVE_CLI_TAKEN', `an agent is already running in ${dataDir}, pid ${pid}`, {
        hint: `Show its status with: hivemind status --data-dir ${shellWord(dataDir)}`
      })
    )
  const last = lastError(dataDir)
  if (last !== null && GONE.has(last.code)) {
    throw new HivemindError(
      errorOf('HIVE_CLI_TAKEN', `the identity in ${dataDir} cannot be used again: ${last.message}`, {
        hint: `To reset it as a new node, keeping guest disks: hivemind agent reset --data-dir ${shellWord(dataDir)}`
      })
    )
  }
  if (wasMember(dataDir) || (existsSync(file(dataDir, 'agent.json')) && last === null)) {
    throw new HivemindError(
      errorOf(
        'HIVE_CLI_TAKEN',
        `${dataDir} already belongs to an agent: it contains ${wasMember(dataDir) ? 'member.json' : 'agent.json'}`,
        {
          hint:
            `Start that agent with: hivemind agent start --data-dir ${shellWord(dataDir)}; or reset it: hivemind ` +
            'agent reset'
        }
      )
    )
  }
}

/**
 * Check that the agent was not removed from its cluster. A removed identity is never accepted again, so the agent
 * would only exit again.
 *
 * @throws {HivemindError} the agent's last error, with exit code 79
 */
export function assertNotRemoved(dataDir: string): void {
  const removal = removalOf(dataDir)
  if (removal !== null) throw new HivemindError(removal)
}

/** The last error of an agent that has left or was removed, with the way back; null for any other. */
export function removalOf(dataDir: string): ErrorDetails | null {
  const last = lastError(dataDir)
  if (last === null || !FENCED.has(last.code)) return null
  const hint = 'Join as a new node: hivemind agent reset, then hivemind join ADDR --token TOKEN.'
  return { ...last, exit: EXIT.fenced, hint }
}

/** Delete what `writeSettings` wrote, unless the agent has become a member. */
export function removeSettings(dataDir: string): void {
  if (wasMember(dataDir)) return
  for (const name of ['agent.json', 'join-token']) rmSync(file(dataDir, name), { force: true })
}

/** Pid of an agent on standby, which has no settings yet, or null. */
export const waitingPid = (dataDir: string): number | null =>
  existsSync(file(dataDir, 'agent.json')) ? null : runningPid(dataDir)

/** Whether the agent has ever been a member of a cluster. */
const wasMember = (dataDir: string): boolean => existsSync(file(dataDir, 'member.json'))

/** Replace a file. The temporary name has the pid in it, because several commands may write at the same time. */
const writePrivately = (path: string, text: string): void =>
  replaceFileSync(path, text, { temporary: `${path}.${process.pid}.new` })

/** @throws {HivemindError} HIVE_CLI_CONFIGURATION */
export function readSettings(dataDir: string): AgentSettings {
  const path = file(dataDir, 'agent.json')
  if (!existsSync(path)) throw new HivemindError(errorOf('HIVE_CLI_CONFIGURATION', `${path} does not exist`))
  try {
    return parseJson(decodeText(readFileSync(path))) as AgentSettings
  } catch (cause) {
    throw new HivemindError(errorOf('HIVE_CLI_CONFIGURATION', `cannot read ${path}: ${(cause as Error).message}`), {
      cause
    })
  }
}

/** Change the addresses of an agent; they apply when it starts, and it announces them to its peers. */
export function changeAddresses(dataDir: string, addresses: Pick<AgentSettings, 'listen' | 'advertise'>): void {
  writePrivately(
    file(dataDir, 'agent.json'),
    `${JSON.stringify({ ...readSettings(dataDir), ...addresses }, null, 2)}\n`
  )
}

/**
 * Add addresses at which the agent looks for its cluster while it knows no leader. It believes the members that answer
 * there, and reads the addresses while it runs.
 */
export function addPeers(dataDir: string, added: readonly string[]): void {
  const settings = readSettings(dataDir)
  const withAdded = (before: readonly string[] = []): readonly string[] =>
    [...new Set([...added, ...before])].slice(0, LIMITS.addressesMax)
  const { start } = settings
  const changed = { ...settings, start: { ...start, peers: withAdded(start.peers), vouched: withAdded(start.vouched) } }
  writePrivately(file(dataDir, 'agent.json'), `${JSON.stringify(changed, null, 2)}\n`)
}

/**
 * Let a stopped agent whose log is of an earlier epoch join again. It moves that log to `archive/` when it starts
 * (agent/src/storage/rejoin.ts).
 *
 * @returns the directory of the archive; null when the agent ended for another reason
 */
export function rejoinIfStale(dataDir: string, peers: readonly string[]): string | null {
  if (lastError(dataDir)?.code !== 'HIVE_EPOCH_STALE' || !wasMember(dataDir)) return null
  const archive = newArchive()
  writePrivately(file(dataDir, 'rejoin.json'), `${JSON.stringify({ peers, archive, moved: false })}\n`)
  return join(dataDir, archive)
}

/** Where old state goes, relative to the data directory. */
export const newArchive = (): string => `archive/${new Date().toISOString().replace(/[^0-9TZ]/g, '')}`

/** The error that ended the agent's last run, or null. */
export function lastError(dataDir: string): ErrorDetails | null {
  try {
    const found = JSON.parse(readFileSync(file(dataDir, 'last-error.json'), 'utf8')) as Partial<ErrorDetails>
    if (typeof found.code !== 'string' || typeof found.message !== 'string' || typeof found.exit !== 'number')
      return null
    return {
      hint: `Read ${file(dataDir, 'agent.log')}.`,
      status: 500,
      changed: 'no',
      retry: 'no',
      ...found
    } as ErrorDetails
  } catch {
    return null
  }
}

/** Pid of the running agent, or null. A stale pid file does not count, even if another program has that pid now. */
export function runningPid(dataDir: string): number | null {
  let pid: number
  try {
    pid = Number.parseInt(readFileSync(file(dataDir, 'agent.pid'), 'utf8'), 10)
  } catch {
    return null
  }
  return pid > 1 && isAgentOf(dataDir, pid) ? pid : null
}

/** Whether the process is an agent of this directory. */
export function isAgentOf(dataDir: string, pid: number): boolean {
  try {
    process.kill(pid, 0)
    const words = commandLineOf(pid)
    const at = words.indexOf('--data-dir')
    return words.includes('run') && at !== -1 && words[at + 1] === dataDir
  } catch {
    return false
  }
}

/** Whether it is certain that no agent was ever set up in the directory. */
export function hasNoAgent(dataDir: string): boolean {
  try {
    return statSync(file(dataDir, 'agent.json'), { throwIfNoEntry: false }) === undefined && !wasMember(dataDir)
  } catch {
    return false
  }
}
