/**
 * Lines to the local syslog or journal. Node cannot send datagrams to /dev/log, so `logger` of util-linux does, and
 * ends when it has nothing to do.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import type { Log } from '../http/service.ts'

const SOCKET = '/dev/log'
const IDLE_MS = 10_000
/** Without a syslog, it is tried again after this time. */
const RETRY_MS = 60_000
/** Lines that wait for a slow syslog; more are lost. */
const WAITING_BYTES_MAX = 1024 * 1024

export class Syslog {
  readonly #log: Pick<Log, 'warn'>
  readonly #socket: string
  #logger: ChildProcess | null = null
  #idle: NodeJS.Timeout | undefined
  #notBefore = 0
  #isBroken = false

  constructor (log: Pick<Log, 'warn'>, socket = SOCKET) {
    this.#log = log
    this.#socket = socket
  }

  write (line: string): void {
    if (this.#logger === null && performance.now() < this.#notBefore) return
    this.#logger ??= this.#start()
    const { stdin } = this.#logger
    if (stdin === null || stdin.writableLength > WAITING_BYTES_MAX) return
    stdin.write(`${line}\n`)
    clearTimeout(this.#idle)
    this.#idle = setTimeout(() => this.close(), IDLE_MS).unref()
  }

  close (): void {
    clearTimeout(this.#idle)
    this.#logger?.stdin?.end()
    this.#logger = null
  }

  #start (): ChildProcess {
    const words = ['--tag', 'hivemind', '--priority', 'authpriv.notice', '--size', '8KiB', '--socket-errors=on']
    const logger = spawn('logger', [...words, '--socket', this.#socket], { stdio: ['pipe', 'ignore', 'pipe'] })
    let problem = ''
    logger.stderr.on('data', chunk => { problem = `${problem}${String(chunk)}`.slice(0, 500) })
    logger.stdin.on('error', () => {}) // It has ended, which is reported below.
    logger.once('error', error => this.#failed(logger, error.message))
    logger.once('close', code => { if (code !== 0) this.#failed(logger, problem.trim()) })
    logger.unref()
    return logger
  }

  #failed (logger: ChildProcess, problem: string): void {
    if (this.#logger === logger) this.#logger = null
    this.#notBefore = performance.now() + RETRY_MS
    if (!this.#isBroken) this.#log.warn({ problem }, 'audit records do not reach syslog; they are in audit.log')
    this.#isBroken = true
  }
}
