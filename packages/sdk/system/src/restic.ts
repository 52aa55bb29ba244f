/**
 * Runs restic (0.14 or later) on one repository. It runs at low priority, gets its secrets through the environment, and
 * is killed when its parent ends.
 */
import { spawn } from 'node:child_process'
import { hash } from 'node:crypto'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { lastLines, quoteOutput } from './evidence.ts'
import { proxyVariables } from './outside/proxy.ts'
import { askSsh, sftpDestination } from './outside/sftp.ts'
import { bootId } from './processes.ts'
import { findProgram } from './programs.ts'

export { type HostKeyFault, hostKeyFault, sftpDestination } from './outside/sftp.ts'

export interface ResticAccess {
  readonly repository: string
  readonly password: string
  /** Only those in `S3_VARIABLES` reach restic. */
  readonly keys: Readonly<Record<string, string>>
}

export interface ResticOptions {
  readonly signal?: AbortSignal | undefined
  readonly cwd?: string
  /** A directory only for the encrypted metadata that restic keeps between runs. By default it keeps none. */
  readonly cacheDir?: string
  /** Its standard input. If reading fails, restic is killed, so that it does not take a part for the whole. */
  readonly input?: Iterable<string | Uint8Array> | AsyncIterable<Uint8Array>
  /** A command that executes restic in its own process, such as `unshare --mount`. */
  readonly through?: readonly string[]
  /** Gets all of its standard error as bytes, since the names of files in it need not be UTF-8. */
  readonly onStderr?: (bytes: Buffer) => void
  /** Is called once, as soon as restic complains of damage. Some of its commands still exit with 0 afterwards. */
  readonly onDamage?: ((error: ResticError) => void) | undefined
}

const S3_KEYS = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']
export const S3_VARIABLES: readonly string[] = [...S3_KEYS, 'AWS_SESSION_TOKEN', 'AWS_DEFAULT_REGION']

const INHERITED = /^(PATH|HOME|TMPDIR|SSL_CERT_(FILE|DIR)|SSH_AUTH_SOCK|(HTTPS?|NO)_PROXY)$/i
/** This avoids the idle class, in which a busy disk would keep a backup from ever ending. */
const LOW_PRIORITY = ['nice', '-n', '10', 'ionice', '--ignore', '--class', '2', '--classdata', '7']
/** After an interrupt, restic gets this time to remove its lock. */
const GRACE_MS = 1_000

/** What restic says about a file that the server has delivered with wrong content, or has declared absent. */
const DAMAGE = new RegExp(
  [
    /invalid data returned|ciphertext verification failed|Pack ID does not match|unexpected pack id|wrong data returned/,
    /unexpected file size|file.(is )?too.short|(ReadFull|StreamPack).*(unexpected EOF|range is not satisfiable)/,
    /pack \w+: does not exist|(<data\/|StreamPack).*(key does not exist|file does not exist|no such file)/,
    /not found in (repository|index)|packs from index missing in repo|index is not complete|Unknown blob/,
    /config or key \w+ is damaged|config cannot be loaded|config file has zero size|Fatal: Unmarshal:/,
    /repository already contains (keys|snapshots)|only supported KDF|crypto\.KDF/
  ]
    .map(({ source }) => source)
    .join('|')
)

/** A lock holds no data, so a garbled one is no damage. */
const ABOUT_LOCK = /<lock\/|invalid lock file|unable to create lock/

const NO_SESSION = /unable to start the sftp session|ssh command exited/
const RETRY = / returned error, retrying after \S+/
/** restic 0.18 would try to open a repository for 15 minutes. This many attempts take about three seconds. */
const OPENINGS_MAX = 3

/** restic 0.14 exits with 1 for all of these, so only its words tell them apart. The first match counts. */
const FAILURES = [
  ['password', /wrong password or no key found/, 'the password does not open the repository'],
  ['locked', /repository is already locked/, 'the repository is locked (a stale lock expires within 30 minutes)'],
  ['locked', /invalid lock file/, 'a repository lock is corrupt, and will be removed once no other lock remains'],
  [
    'denied',
    /Access Denied|signature we calculated|access key ID you provided/i,
    'the server rejected the access keys'
  ],
  ['missing', /(unable to open config file|Stat\(<config).*(does not exist|no such file)/, 'there is no repository']
] as const

export class ResticError extends Error {
  readonly reason: (typeof FAILURES)[number][0] | 'damaged' | 'other'
  /** The end of what restic has printed there. */
  readonly stderr: string

  constructor(message: string, reason: ResticError['reason'] = 'other', stderr = '') {
    super(message)
    this.reason = reason
    this.stderr = stderr
  }
}

export const isMissing = (error: unknown): boolean => error instanceof ResticError && error.reason === 'missing'
export const isDamaged = (error: unknown): boolean => error instanceof ResticError && error.reason === 'damaged'

/**
 * Each recovery key has its own repositories, whose folders contain this ID. A new password for the same repository
 * would keep restic's master key, with which a stolen recovery key would open later backups too.
 */
export const keyIdOf = (recoveryKey: string): string => hash('sha256', recoveryKey, 'hex').slice(0, 16)

export const clusterFolder = (recoveryKey: string): string => `cluster/${keyIdOf(recoveryKey)}`

/** A repair begins the next generation of a repository beside the damaged one. No name of a subject has an `@`. */
export const folderOf = (first: string, generation: number): string =>
  generation === 1 ? first : `${first}@${generation}`

export const clusterAccess = (
  { location, keys }: { readonly location: string; readonly keys: ResticAccess['keys'] },
  recoveryKey: string,
  generation = 1
): ResticAccess => ({
  repository: `${location}/${folderOf(clusterFolder(recoveryKey), generation)}`,
  password: recoveryKey,
  keys
})

/**
 * Why restic must not be started; null if it may. Without keys, its clients for S3 and other clouds would ask the
 * metadata service for the credentials of the machine.
 */
export function accessProblem({ repository, keys }: Omit<ResticAccess, 'password'>): string | null {
  if (!/^(s3:|sftp:|\/)/.test(repository))
    return 'a repository is s3:https://HOST/BUCKET, sftp:USER@HOST:/PATH, or an absolute path'
  const missing = repository.startsWith('s3:') ? S3_KEYS.filter(name => (keys[name] ?? '').trim() === '') : []
  return missing.length === 0 ? null : `a repository on S3 needs ${missing.join(' and ')}`
}

/**
 * restic does not sync its cache, and takes a file that a power cut has damaged there for damage of the repository. So
 * each boot has its own cache, and removes the earlier ones.
 */
async function cacheIn(directory: string): Promise<string> {
  const own = `boot-${bootId()}`
  try {
    await mkdir(join(directory, own), { recursive: true, mode: 0o700 })
    for (const name of await readdir(directory))
      if (name !== own) await rm(join(directory, name), { recursive: true, force: true })
  } catch {
    /* On a full or read-only disk, restic decides whether it can do without a cache. */
  }
  return join(directory, own)
}

/**
 * Run restic, and hand its standard output to `read`, which must read all of it. When the call ends, restic has ended.
 *
 * @throws {ResticError} unless it exits with 0; the reason of `signal`; what `read` or `input` throws
 */
export async function resticStream<Result>(
  access: ResticAccess,
  args: readonly string[],
  read: (output: Readable) => Promise<Result>,
  { signal: given, cwd, cacheDir, input = [], through = [], onStderr, onDamage }: ResticOptions = {}
): Promise<Result> {
  const cache = cacheDir === undefined ? ['--no-cache'] : ['--cache-dir', await cacheIn(cacheDir), '--cleanup-cache']
  const complaints = new Complaints(onDamage)
  const signal = AbortSignal.any([complaints.hopeless, ...(given === undefined ? [] : [given])])
  signal.throwIfAborted()
  const problem = accessProblem(access)
  if (problem !== null) throw new ResticError(problem)
  if (findProgram('restic') === undefined) throw new ResticError('restic is not installed: apt-get install restic')
  const words = ['--pdeathsig', 'KILL', ...LOW_PRIORITY, ...through, 'restic', ...cache, ...args]
  const child = spawn('setpriv', words, { cwd, env: environmentFor(access) })
  createInterface({ input: child.stderr }).on('line', line => complaints.add(line))
  if (onStderr !== undefined) child.stderr.on('data', onStderr)
  const errors: unknown[] = []
  const fail = (error: unknown): void => {
    errors.push(error)
    child.kill('SIGKILL')
    child.stdout.destroy()
  }
  const closed = new Promise(resolve => child.on('error', fail).once('close', resolve))
  let grace: NodeJS.Timeout | undefined
  const interrupt = (): void => {
    child.kill('SIGINT')
    grace = setTimeout(fail, GRACE_MS, signal.reason)
  }
  signal.addEventListener('abort', interrupt)
  const source = async function* () {
    try {
      yield* input
    } catch (error) {
      fail(error)
    }
  }
  pipeline(source, child.stdin).catch(() => {}) // If restic ends early, its exit code says why.
  const [result] = await Promise.all([read(child.stdout).catch(fail), closed])
  signal.removeEventListener('abort', interrupt)
  clearTimeout(grace)
  signal.throwIfAborted()
  if ((child.exitCode ?? 0) > 0)
    throw await explained(complaints.failure(`exited with ${child.exitCode}`), access, signal)
  if (errors.length > 0) throw errors[0]
  if (child.signalCode !== null) throw complaints.failure(`was ended by ${child.signalCode}`)
  return result as Result
}

async function explained(error: ResticError, access: ResticAccess, signal: AbortSignal): Promise<ResticError> {
  const destination = sftpDestination(access.repository)
  if (destination === undefined || error.reason !== 'other' || !NO_SESSION.test(error.stderr)) return error
  const cause = await askSsh(destination, environmentFor(access), signal)
  return cause === undefined ? error : new ResticError(cause, 'other', error.stderr)
}

/** @returns the whole stdout of restic, so use this only for commands that print little */
export const restic = async (access: ResticAccess, args: readonly string[], options?: ResticOptions): Promise<string> =>
  await resticStream(access, args, text, options)

/** Run it with `--json`, and pass on each object as it is printed. `backup` reports its progress once a second. */
export async function resticMessages(
  access: ResticAccess,
  args: readonly string[],
  onMessage: (message: Readonly<Record<string, unknown>>) => void,
  options?: ResticOptions
): Promise<void> {
  await resticStream(
    access,
    ['--json', ...args],
    async output => {
      const lines = createInterface({ input: output })
      output.once('close', () => lines.close())
      for await (const line of lines) {
        // restic 0.14 may put terminal codes before an object, and plain notes between objects.
        const start = line.indexOf('{"')
        if (start >= 0 && line.endsWith('}')) onMessage(JSON.parse(line.slice(start)))
      }
    },
    options
  )
}

export interface Snapshot {
  readonly id: string
  readonly at: number
  readonly tags: readonly string[]
}

/** List the snapshots, the newest first. This takes no lock, and so writes nothing. */
export async function listSnapshots(access: ResticAccess, options?: ResticOptions): Promise<Snapshot[]> {
  const printed = await restic(access, ['snapshots', '--json', '--no-lock'], options)
  // A note about the cache may come first.
  const listed: Array<{ id: string; time: string; tags?: string[] }> = JSON.parse(printed.slice(printed.search(/^\[/m)))
  return listed
    .map(({ id, time, tags = [] }) => ({ id, at: Date.parse(time), tags }))
    .sort((one, other) => other.at - one.at)
}

const environmentFor = ({ repository, password, keys }: ResticAccess): NodeJS.ProcessEnv => ({
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => INHERITED.test(name))),
  ...proxyVariables(),
  ...Object.fromEntries(Object.entries(keys).filter(([name]) => S3_VARIABLES.includes(name))),
  RESTIC_REPOSITORY: repository,
  RESTIC_PASSWORD: password,
  RESTIC_PROGRESS_FPS: '1'
})

/** From release 0.17 on, `--json` also wraps the last error. */
function unwrapped(line: string): string {
  try {
    const { message } = JSON.parse(line) as { readonly message?: unknown }
    return typeof message === 'string' ? message : line
  } catch {
    return line
  }
}

/** Reads the standard error of one restic while it runs. */
class Complaints {
  readonly #onDamage: ResticOptions['onDamage']
  readonly #giveUp = new AbortController()
  /** Is aborted, with the cause, when restic keeps trying what will not work. */
  readonly hopeless = this.#giveUp.signal
  #text = ''
  #damage: string | undefined
  #openings = 0

  constructor(onDamage: ResticOptions['onDamage']) {
    this.#onDamage = onDamage
  }

  add(line: string): void {
    this.#text = lastLines(`${this.#text}${line}\n`)
    if (RETRY.test(line)) {
      const error = failureOf('cannot reach the repository', line.replace(RETRY, ':'))
      if (line.includes('Stat(<config')) this.#openings++
      if (error.reason !== 'other' || this.#openings >= OPENINGS_MAX) this.#giveUp.abort(error)
    } else if (this.#damage === undefined && DAMAGE.test(line) && !ABOUT_LOCK.test(unwrapped(line))) {
      this.#damage = quoteOutput(unwrapped(line).replace('Fatal: ', ''))
      this.#onDamage?.(this.failure(''))
    }
  }

  failure(ending: string): ResticError {
    return this.#damage === undefined
      ? failureOf(ending, this.#text)
      : new ResticError(`the repository has lost data: ${this.#damage}`, 'damaged', this.#text)
  }
}

function failureOf(ending: string, stderr: string): ResticError {
  const [reason, , meaning = `restic ${ending}`] = FAILURES.find(([, pattern]) => pattern.test(stderr)) ?? []
  const isStackTrace = (line: string): boolean => /^(\t|github\.com\/|golang\.org\/|main\.|runtime\.)/.test(line)
  const lines = stderr
    .split('\n')
    .map(unwrapped)
    .join('\n')
    .replace(/^(Is there a repository at|the `unlock` command).*/ms, '')
    .split('\n')
    .filter(line => !isStackTrace(line))
  const complaint = quoteOutput(lines.join('\n')).replaceAll('Fatal: ', '')
  return new ResticError(complaint === '' ? meaning : `${meaning}: ${complaint}`, reason, stderr)
}
