/** Starts the processes in which test files run, reads their output, and ends those that hang. */
import { type ChildProcess, spawn } from 'node:child_process'
import { addAbortListener, once } from 'node:events'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { FILE_PASSED, JOBS_FD, type Job } from './sharing.ts'

export const CLEAN_END = 'exit code 0'

/**
 * The only time limit of a file; tests set none of their own. It ends files that hang, and is several times what the
 * longest takes. The file then prints what it waits for, and is killed if it does not end.
 */
const FILE_SECONDS = 1_800
const LAST_WORDS_MS = 10_000
/** All tests, commands and agents share their compiled code; each new agent would compile its own otherwise. */
const COMPILED = join(import.meta.dirname, '..', '..', '..', 'node_modules', '.cache', 'compiled')
const NODE_OPTIONS = [
  '--conditions=hivemind-src',
  // Other files need the other cores, so threads that collect garbage only wait for each other.
  '--single-threaded-gc',
  '--min-semi-space-size=32',
  // Node strips types with WebAssembly, and optimising that code takes longer than it saves.
  '--liftoff-only',
  `--import=${import.meta.resolve('../loader.ts')}`
]
const SHARED_MAIN = join(import.meta.dirname, './shared-main.ts')

/** The processes of one worker, which runs one file at a time. */
export class WorkerProcesses {
  readonly #root: string
  readonly #env: Job['env']
  #shared: TestProcess | undefined

  constructor(root: string, env: Job['env']) {
    this.#root = root
    this.#env = env
  }

  /** Starts a file as a program. */
  own({ file, env }: Job): TestProcess {
    return new TestProcess(file, this.#root, { ...this.#env, ...env })
  }

  /** Starts a file in the process of earlier ones, unless that has exited. */
  shared(job: Job): TestProcess {
    if (this.#shared?.isAlive !== true) this.#shared = new TestProcess(SHARED_MAIN, this.#root, this.#env)
    this.#shared.send(job)
    return this.#shared
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#shared?.close()
  }
}

class TestProcess {
  readonly #child: ChildProcess
  readonly #jobs: Writable | undefined
  readonly #exit: Promise<string>
  #passed = Promise.withResolvers<string>()
  #output = Promise.withResolvers<string[]>()

  constructor(program: string, cwd: string, env: Job['env']) {
    const jobs = program === SHARED_MAIN ? 'pipe' : 'ignore'
    // Linux shares the processor between sessions first (sched(7), "autogroup"), and each agent has its own. In one
    // session, all files together would get no more than one agent, and a role with a low priority almost nothing.
    this.#child = spawn(process.execPath, [...NODE_OPTIONS, program], {
      cwd,
      env: { ...environment(), ...env },
      stdio: ['ignore', 'pipe', 'inherit', jobs],
      detached: true
    })
    this.#jobs = this.#child.stdio[JOBS_FD] as Writable | undefined
    this.#jobs?.on('error', () => {}) // The exit of the process is reported instead.
    this.#exit = once(this.#child, 'exit').then(([code, signal]) => signal ?? `exit code ${code}`)
    this.#readOutput()
  }

  get pid(): number {
    return this.#child.pid ?? 0
  }

  get isAlive(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null
  }

  /** The lines of the present file. They may end only with its leftovers, if these have inherited the output. */
  get output(): Promise<string[]> {
    return this.#output.promise
  }

  send(job: Job): void {
    this.#passed = Promise.withResolvers()
    this.#output = Promise.withResolvers()
    this.#jobs?.write(JSON.stringify(job))
  }

  /** @returns its signal or exit code, as text */
  async endOfFile(stop: AbortSignal | undefined): Promise<string> {
    using _listener = stop && addAbortListener(stop, () => this.#child.kill('SIGKILL'))
    using _alarm = setTimeout(() => this.#child.kill('SIGALRM'), FILE_SECONDS * 1_000)
    using _limit = setTimeout(() => this.#child.kill('SIGKILL'), FILE_SECONDS * 1_000 + LAST_WORDS_MS)
    return await Promise.race([this.#exit, this.#passed.promise])
  }

  async close(): Promise<void> {
    this.#jobs?.end()
    await this.#exit
  }

  #readOutput(): void {
    const lines: string[] = []
    const reader = createInterface({ input: this.#child.stdout as Readable })
    reader.on('close', () => this.#output.resolve(lines))
    reader.on('line', line => {
      lines.push(line)
      if (line !== FILE_PASSED) return
      this.#output.resolve(lines.splice(0))
      this.#passed.resolve(CLEAN_END)
    })
  }
}

/**
 * The Node of this process comes first on the PATH, for scripts that begin with `#!/usr/bin/env node`. Debian gives
 * only root the folders with nginx, sshd and the like.
 */
function environment(): NodeJS.ProcessEnv {
  const path = [dirname(process.execPath), process.env['PATH'] ?? '', '/usr/sbin', '/sbin'].join(':')
  return { ...process.env, PATH: path, TAP_TIMEOUT: '0', NODE_COMPILE_CACHE: COMPILED }
}
