/**
 * Settings of one agent, from `agent.json`: name, addresses and what only concerns this node. All other configuration
 * is in the log.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { DEFAULT_PORT } from '@hivemind/api/host-address'
import {
  decodeText,
  HivemindError,
  LIMITS,
  NAMES,
  type NameForm,
  parseCount,
  parseDuration,
  parseHostPort,
  parseJson,
  parseSize,
  withPort
} from '@hivemind/base'
import { errorOf, isTransient } from './errors.ts'

export type StartMode = {
  /**
   * The addresses in `peers` that an operator added with `agent start --peer`. The agent trusts the nodes that answer
   * there.
   */
  readonly vouched?: readonly string[]
} & (
  | { readonly type: 'init'; readonly cluster: string; readonly peers?: readonly string[] }
  | {
      readonly type: 'join'
      readonly peers: readonly string[]
      readonly voter: boolean
      readonly replaces: boolean
      readonly tokenFile: string
      /** ID of the cluster to join without a token; absent for any. */
      readonly cluster?: string
    }
)

export interface Settings {
  readonly name: string
  /** Addresses (`host:port`) to listen on; null for the address of the default route, also after it has changed. */
  readonly listen: readonly string[] | null
  /** Addresses at which other nodes reach this one; null to derive them from `listen`. */
  readonly advertise: readonly string[] | null
  /** Length of a logical tick in milliseconds, 5 to 1000. */
  readonly tickMs: number
  /** Log entries to keep on disk; older segments are deleted after a snapshot. */
  readonly retainEntries: number
  readonly logLevel: string
  /** Size at which agent.log is rotated, in MiB, and the number of older files to keep. */
  readonly logFileMiB: number
  readonly logFiles: number
  /** Use leader leases for linearizable reads (packages/core/raft/README.md). All voters need the same value. */
  readonly leaseReads: boolean
  readonly start: StartMode
}

const SETTINGS = [
  'name',
  'listen',
  'advertise',
  'tickMs',
  'retainEntries',
  'logLevel',
  'logFileMiB',
  'logFiles',
  'leaseReads',
  'start'
]
const LOG_LEVELS = ['trace', 'debug', 'info', 'warn', 'error', 'silent']

/**
 * Read and check `agent.json`.
 *
 * @throws {HivemindError} HIVE_AGENT_SETTINGS naming the field, what was found and what was expected;
 *   HIVE_AGENT_DISK when the file cannot be read now
 */
export function readSettings(directory: string): Settings {
  const path = join(directory, 'agent.json')
  if (!existsSync(path)) throw settingsError(`${path} does not exist`)
  let raw: unknown
  try {
    raw = parseJson(decodeText(readFileSync(path)))
  } catch (cause) {
    const { message } = cause as Error
    if (isTransient(cause))
      throw new HivemindError(errorOf('HIVE_AGENT_DISK', `${path} cannot be read: ${message}`), { cause })
    throw settingsError(`${path} is not valid JSON: ${message}`, cause)
  }
  if (typeof raw !== 'object' || raw === null || Array.isArray(raw))
    throw settingsError(`${path} does not contain a JSON object`)
  const fields = raw as Record<string, unknown>
  const unknown = Object.keys(fields).find(key => !SETTINGS.includes(key))
  if (unknown !== undefined) throw settingsError(`${path} has an unknown setting "${unknown}"`)
  return {
    name: text(fields, 'name', NAMES.label),
    listen: addresses(fields, 'listen'),
    advertise: addresses(fields, 'advertise'),
    tickMs: whole(fields, 'tickMs', 20, 5, 1_000, parseDuration),
    retainEntries: whole(fields, 'retainEntries', 10_000_000, LIMITS.logTrailingEntries, Number.MAX_SAFE_INTEGER),
    logLevel: logLevel(fields['logLevel'] ?? 'info'),
    logFileMiB: whole(fields, 'logFileMiB', 16, 1, 1_000_000, text => parseSize(text) / 2 ** 20),
    logFiles: whole(fields, 'logFiles', 3, 1, 100),
    leaseReads: flag(fields, 'leaseReads'),
    start: startMode(fields['start'])
  }
}

function logLevel(given: unknown): string {
  const level = typeof given === 'string' ? given.trim().toLowerCase() : ''
  if (LOG_LEVELS.includes(level)) return level
  throw settingsError(`logLevel is ${JSON.stringify(given)}, expected one of ${LOG_LEVELS.join(', ')}`)
}

const CLUSTER_ID = { pattern: /^[A-Za-z0-9-]{1,64}$/, expected: 'the ID of a cluster, as in hivemind status' }

function startMode(raw: unknown): StartMode {
  const fields = (typeof raw === 'object' && raw !== null ? raw : {}) as Record<string, unknown>
  const vouched = fields['vouched'] === undefined ? {} : { vouched: peers(fields, 'vouched') }
  if (fields['type'] === 'init')
    return {
      type: 'init',
      ...vouched,
      cluster: text(fields, 'cluster', NAMES.cluster),
      ...(fields['peers'] === undefined ? {} : { peers: peers(fields, 'peers') })
    }
  if (fields['type'] !== 'join')
    throw settingsError(`start.type is ${JSON.stringify(fields['type'])}, expected "init" or "join"`)
  const tokenFile =
    fields['tokenFile'] === undefined
      ? ''
      : text(fields, 'tokenFile', { pattern: /^[^/\0]+$/, expected: 'a file name in the data directory' })
  const voter = fields['voter'] === true
  const replaces = fields['replaces'] === true
  const cluster = fields['cluster'] === undefined ? {} : { cluster: text(fields, 'cluster', CLUSTER_ID) }
  return { type: 'join', peers: peers(fields, 'peers'), voter, replaces, tokenFile, ...cluster, ...vouched }
}

/** Other nodes connect to these addresses, so port 0 is not possible. */
function addresses(fields: Record<string, unknown>, key: 'listen' | 'advertise'): readonly string[] | null {
  if (fields[key] === undefined) return null
  const found = peers(fields, key)
  const zero = found.find(address => /(:|\/)0$/.test(address))
  if (zero !== undefined) throw settingsError(`${key} is ${zero}, expected a port from 1 to 65535 that peers can dial`)
  return found
}

/** Addresses of nodes, each as `host:port`; the transport checks those that only a multiaddr can express. */
function peers(fields: Record<string, unknown>, key: string): readonly string[] {
  return texts(fields, key).map(address => {
    if (address.trim().startsWith('/')) return address.trim()
    const { host, port } = parsed(`${key}: "${address}"`, () => parseHostPort(address, DEFAULT_PORT))
    return withPort(host, port)
  })
}

function text(fields: Record<string, unknown>, key: string, { pattern, expected }: NameForm): string {
  const value = fields[key]
  if (typeof value !== 'string' || !pattern.test(value))
    throw settingsError(`${key} is ${JSON.stringify(value)}, expected ${expected}`)
  return value
}

function texts(fields: Record<string, unknown>, key: string): readonly string[] {
  const value = fields[key]
  const fits =
    Array.isArray(value) &&
    value.length > 0 &&
    value.length <= LIMITS.addressesMax &&
    value.every(one => typeof one === 'string' && one.length <= LIMITS.addressBytesMax)
  if (!fits)
    throw settingsError(
      `${key} is ${JSON.stringify(value)}, expected 1 to ${LIMITS.addressesMax} addresses like "127.0.0.1:7400"`
    )
  return value as string[]
}

function flag(fields: Record<string, unknown>, key: string): boolean {
  const value = fields[key] ?? false
  if (typeof value !== 'boolean') throw settingsError(`${key} is ${JSON.stringify(value)}, expected true or false`)
  return value
}

/** @param parse - reads a text with a unit, such as `"20 ms"` */
function whole(
  fields: Record<string, unknown>,
  key: string,
  defaultValue: number,
  min: number,
  max: number,
  parse: (text: string) => number = parseCount
): number {
  const given = fields[key] ?? defaultValue
  const value =
    typeof given === 'string'
      ? parsed(key, () => (/^\s*\d+\s*$/.test(given) ? parseCount(given) : parse(given)))
      : given
  if (!Number.isSafeInteger(value) || (value as number) < min || (value as number) > max)
    throw settingsError(`${key} is ${JSON.stringify(value)}, expected a whole number from ${min} to ${max}`)
  return value as number
}

function parsed<Value>(what: string, parse: () => Value): Value {
  try {
    return parse()
  } catch (cause) {
    throw settingsError(`${what} must be ${(cause as Error).message}`, cause)
  }
}

const settingsError = (message: string, cause?: unknown): HivemindError =>
  new HivemindError(errorOf('HIVE_AGENT_SETTINGS', message), { cause })
