/** Starts hosts with network namespaces of their own. See network-host.ts. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readlinkSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { processIds, sendSignal } from '@hivemind/system'
import type { HostCalls } from './network-host.ts'

interface Answer {
  readonly id: number
  readonly result?: unknown
  readonly error?: string
}

function namespaceOf(pid: number): string | null {
  try {
    return readlinkSync(`/proc/${pid}/ns/net`)
  } catch {
    return null
  }
}

export class Host {
  readonly #process: ChildProcess
  readonly #waiting = new Map<number, (answer: Answer) => void>()
  #last = 0

  constructor() {
    const program = fileURLToPath(import.meta.resolve('./network-host.ts'))
    const words = ['--net', '--mount', '--propagation=slave', process.execPath, ...process.execArgv, program]
    this.#process = spawn('unshare', words, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] })
    this.#process.on('message', (answer: Answer) => this.#waiting.get(answer.id)?.(answer))
  }

  get pid(): number {
    return this.#process.pid ?? 0
  }

  async ready(): Promise<this> {
    await new Promise(resolve => this.#waiting.set(0, resolve))
    return this
  }

  async call<Name extends keyof HostCalls>(
    name: Name,
    ...given: Parameters<HostCalls[Name]>
  ): Promise<Awaited<ReturnType<HostCalls[Name]>>> {
    const id = ++this.#last
    const { result, error } = await new Promise<Answer>(resolve => {
      this.#waiting.set(id, resolve)
      this.#process.send({ id, name, given })
    })
    if (error !== undefined) throw new Error(error)
    return result as Awaited<ReturnType<HostCalls[Name]>>
  }

  /** Those that were started on this host. */
  get processes(): readonly number[] {
    const own = namespaceOf(this.pid)
    if (own === null || own === namespaceOf(process.pid)) return []
    return processIds().filter(pid => pid !== this.pid && namespaceOf(pid) === own)
  }

  async stop(): Promise<void> {
    if (this.#process.exitCode !== null) return
    for (const pid of this.processes) sendSignal(pid, 'SIGKILL')
    const end = once(this.#process, 'exit')
    this.#process.kill('SIGKILL')
    await end
  }
}
