/** Runs a program without a shell: to its end, returning what it has printed, or as a source of events. */
import type { ChildProcess } from 'node:child_process'
import { existsSync } from 'node:fs'
import { basename, delimiter, join } from 'node:path'
import { quoteOutput } from './evidence.ts'

export interface RunOptions {
  /** The program's standard input; by default an empty one. */
  readonly input?: string
  /** The program is killed after that time; by default never. */
  readonly timeoutMs?: number
  readonly cwd?: string
  /** The program's whole environment; by default that of this process. */
  readonly env?: NodeJS.ProcessEnv
  /** `latin1` keeps bytes that are no text. */
  readonly encoding?: 'utf8' | 'latin1'
}

export interface ProgramOutput {
  readonly stdout: string
  readonly stderr: string
}

/** A program that prints more is killed. */
const OUTPUT_BYTES_MAX = 64 * 1_048_576

interface Ending extends ProgramOutput {
  readonly exitCode: number | null
  readonly signal: string | null
  /** Why Node could not start it or has killed it, such as `ENOENT` or `ETIMEDOUT`. */
  readonly code: string | null
}

/** A program did not exit with 0. The message is one line: its name, how it ended, and its complaint. */
export class ProgramError extends Error implements Ending {
  readonly exitCode: number | null
  readonly signal: string | null
  readonly code: string | null
  readonly stdout: string
  readonly stderr: string

  constructor(program: string, ending: Ending) {
    const complaint = quoteOutput(ending.stderr.trim() || ending.stdout)
    super(`${basename(program)} ${endingText(ending)}${complaint === '' ? '' : `: ${complaint}`}`)
    this.exitCode = ending.exitCode
    this.signal = ending.signal
    this.code = ending.code
    this.stdout = ending.stdout
    this.stderr = ending.stderr
  }
}

function endingText({ exitCode, signal, code }: Ending): string {
  if (code === 'ENOENT') return 'was not found (ENOENT)'
  if (code === 'ETIMEDOUT') return 'did not end in time'
  if (code === 'ENOBUFS' || code === 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER') return 'printed too much'
  if (code !== null) return `cannot be run (${code})`
  return signal === null ? `exited with ${exitCode}` : `was ended by ${signal}`
}

const settingsOf = ({ timeoutMs = 0, cwd, env, encoding = 'utf8' }: RunOptions) =>
  ({ timeout: timeoutMs, killSignal: 'SIGKILL', maxBuffer: OUTPUT_BYTES_MAX, cwd, env, encoding }) as const

interface AsyncRunOptions extends RunOptions {
  readonly signal?: AbortSignal | undefined
  /** Let it finish if the caller's process group is killed, because an interruption could damage data. */
  readonly detached?: boolean
}

/** @throws {ProgramError} unless it exits with 0; an `AbortError` when `signal` has ended it */
export async function run(
  program: string,
  args: readonly string[],
  options: AsyncRunOptions = {}
): Promise<ProgramOutput> {
  const { execFile } = process.getBuiltinModule('node:child_process')
  // `execFile` cannot detach. A missing program is run directly, so that its error is ENOENT.
  const needsSetsid = options.detached === true && findProgram(program) !== undefined
  return await new Promise((resolve, reject) => {
    const child = execFile(
      needsSetsid ? 'setsid' : program,
      needsSetsid ? [program, ...args] : args,
      { ...settingsOf(options), signal: options.signal },
      (error, stdout, stderr) => {
        if (error === null) return resolve({ stdout, stderr })
        if (error.name === 'AbortError') return reject(error)
        const exitCode = typeof error.code === 'number' ? error.code : null
        const code = typeof error.code === 'string' ? error.code : error.killed === true ? 'ETIMEDOUT' : null
        reject(new ProgramError(program, { exitCode, signal: error.signal ?? null, code, stdout, stderr }))
      }
    )
    child.stdin?.on('error', () => {}) // If the program ends early, its exit code says why.
    child.stdin?.end(options.input)
  })
}

/** Like `run`, and blocks the event loop. */
export function runSync(program: string, args: readonly string[], options: RunOptions = {}): ProgramOutput {
  const { spawnSync } = process.getBuiltinModule('node:child_process')
  const result = spawnSync(program, args, { ...settingsOf(options), input: Buffer.from(options.input ?? '') })
  const output = { stdout: result.stdout ?? '', stderr: result.stderr ?? '' }
  const { code = null } = (result.error ?? {}) as NodeJS.ErrnoException
  const failure = code === 'EPIPE' ? null : code
  if (result.status === 0 && failure === null) return output
  throw new ProgramError(program, { exitCode: result.status, signal: result.signal, code: failure, ...output })
}

/** @returns the path of a program in `PATH`; undefined if it is not installed */
export const findProgram = (name: string, path = process.env['PATH'] ?? ''): string | undefined =>
  path
    .split(delimiter)
    .filter(directory => directory !== '')
    .map(directory => join(directory, name))
    .find(existsSync)

/** The memory of `nft monitor` grows with the events that it has seen. */
const RENEWAL_LINES = 5_000

/** Runs a program that prints a line for each event, such as `ip monitor` or `nft monitor`. */
export class MonitorProgram {
  readonly #command: readonly [string, ...string[]]
  readonly #onLine: (line: string) => void
  #child: ChildProcess | null = null
  #lines = 0

  constructor(command: readonly [string, ...string[]], onLine: (line: string) => void) {
    this.#command = command
    this.#onLine = onLine
  }

  /**
   * Start the program unless it runs. Call this regularly, and keep a slow check behind it: the program may be missing
   * or be killed, and the kernel drops events when there are too many.
   */
  keep(): void {
    if (this.#child !== null) return
    const [program, ...args] = this.#command
    const child = process
      .getBuiltinModule('node:child_process')
      .spawn(program, args, { stdio: ['ignore', 'pipe', 'ignore'] })
    const forget = (): void => {
      if (this.#child === child) this.#child = null
    }
    this.#child = child.on('error', forget).on('close', forget)
    this.#lines = 0
    let rest = ''
    child.stdout?.setEncoding('utf8').on('data', (chunk: string) => {
      const lines = (rest + chunk).split('\n')
      rest = lines.pop() ?? ''
      this.#lines += lines.length
      if (this.#child === child) for (const line of lines) this.#onLine(line)
    })
  }

  /** Replace a program that has printed much. Events are missed meanwhile, so call this just before the slow check. */
  renew(): void {
    if (this.#child === null || this.#lines < RENEWAL_LINES) return
    this.stop()
    this.keep()
  }

  stop(): void {
    this.#child?.kill('SIGKILL')
    this.#child = null
  }
}
