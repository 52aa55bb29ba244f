/** Implements `context.process(name)` with requests to the agent, and follows the pid of each program. */
import { createServer } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import { HivemindError } from '@hivemind/base'
import type { Context } from '../context/context.ts'
import type { ProcessControl, ProcessStatus, ProgramRequest } from '../context/programs.ts'
import type { Role } from '../definition/definition.ts'
import type { Program } from '../definition/program.ts'
import { errorOf } from '../errors.ts'

export interface ProgramHost {
  /** Send a request about a program to the agent. */
  readonly request: (request: ProgramRequest) => Promise<ProcessStatus>
  /** Called after it exited by itself and was started again. */
  readonly restarted: () => void
}

const READY_POLL_MS = 50
const READY_MS = 30_000

/** Names of the programs that are followed, by the signal of the context that started them. */
const followed = new WeakMap<AbortSignal, Set<string>>()

const processError = (message: string): HivemindError => new HivemindError(errorOf('HIVE_ROLE_PROCESS', message))

/** @throws {HivemindError} HIVE_ROLE_PROCESS when the role declares no such program */
export function controlProgram(
  { manifest, programs = {} }: Role,
  name: string,
  context: Context<unknown>,
  host: ProgramHost
): ProcessControl {
  const program = Object.hasOwn(programs, name) ? programs[name] : undefined
  if (program !== undefined) return new ProgramControl(name, program, Object.keys(programs), context, host)
  const known = Object.keys(programs).join(', ') || 'none'
  throw processError(`role ${manifest.name} declares no process "${name}" with lifetime: 'role'; it has ${known}`)
}

class ProgramControl implements ProcessControl {
  readonly #name: string
  readonly #program: Program
  readonly #declared: readonly string[]
  readonly #context: Context<unknown>
  readonly #host: ProgramHost

  constructor(
    name: string,
    program: Program,
    declared: readonly string[],
    context: Context<unknown>,
    host: ProgramHost
  ) {
    this.#name = name
    this.#program = program
    this.#declared = declared
    this.#context = context
    this.#host = host
  }

  readonly status = async (): Promise<ProcessStatus> => await this.#send({ action: 'status', name: this.#name })

  readonly start = async (): Promise<ProcessStatus> => {
    const { config } = this.#context
    const ports = await this.#choosePorts(this.#program.portsOf(config))
    const spec = this.#program.specOf(config, ports)
    return await this.#whenReady({ action: 'start', name: this.#name, spec, declared: [...this.#declared] })
  }

  readonly restart = async (): Promise<ProcessStatus> => await this.#whenReady({ action: 'restart', name: this.#name })

  readonly stop = async (): Promise<ProcessStatus> => await this.#send({ action: 'stop', name: this.#name })

  readonly signal = async (signal: NodeJS.Signals): Promise<void> => {
    await this.#send({ action: 'signal', name: this.#name, signal })
  }

  /** Rejects at once when the node loses the role, whatever the agent still waits for. */
  async #send(request: ProgramRequest): Promise<ProcessStatus> {
    const { signal } = this.#context
    signal.throwIfAborted()
    const { promise: aborted, reject } = Promise.withResolvers<never>()
    const abort = (): void => reject(signal.reason)
    signal.addEventListener('abort', abort)
    try {
      return await Promise.race([this.#host.request(request), aborted])
    } finally {
      signal.removeEventListener('abort', abort)
    }
  }

  /** A program that runs keeps the free ports that it got. */
  async #choosePorts(desired: ProcessStatus['ports']): Promise<ProcessStatus['ports']> {
    if (!Object.values(desired).includes(0)) return desired
    const { pid, ports } = await this.status()
    const kept = pid === null ? {} : ports
    const chosen: Array<readonly [string, number]> = []
    for (const [name, port] of Object.entries(desired))
      chosen.push([name, port === 0 ? (kept[name] ?? (await freePort())) : port])
    return Object.fromEntries(chosen)
  }

  async #whenReady(request: ProgramRequest): Promise<ProcessStatus> {
    const started = await this.#send(request)
    this.#follow(started.pid)
    const { isReady } = this.#program
    const endMs = performance.now() + READY_MS
    while (isReady !== null && !(await isReady(this.#context))) {
      const { pid, lastExit } = await this.status()
      if (pid !== started.pid) throw processError(`${this.#name} exited before it was ready: ${lastExit}`)
      if (performance.now() > endMs) throw processError(`${this.#name} is not ready after ${READY_MS / 1_000} s`)
      await pause(READY_POLL_MS, undefined, { signal: this.#context.signal })
    }
    return started
  }

  /** Follow its pid until the node loses the role. */
  #follow(pid: number | null): void {
    const { signal } = this.#context
    const names = followed.get(signal) ?? new Set()
    if (names.has(this.#name)) return
    followed.set(signal, names.add(this.#name))
    this.#reportRestarts(pid).catch(() => names.delete(this.#name))
  }

  async #reportRestarts(first: number | null): Promise<never> {
    for (let known = first; ;) {
      const { pid, exits } = await this.#send({ action: 'watch', name: this.#name, pid: known })
      if (pid === known) continue
      known = pid
      if (pid !== null && exits > 0) this.#host.restarted()
    }
  }
}

/** A port that is free now. If another program takes it before ours does, the next `start` chooses another one. */
async function freePort(): Promise<number> {
  const server = createServer()
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject).listen(0, resolve)
  })
  const { port } = server.address() as { readonly port: number }
  await new Promise(resolve => server.close(resolve))
  return port
}
