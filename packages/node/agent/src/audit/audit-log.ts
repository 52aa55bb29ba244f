/**
 * The audit log of this agent: refused calls, asks that change something, uses of secrets, and changes of the log level
 * and the trace. Each record is a line of JSON, in `audit.log` of the data directory and in syslog.
 *
 * Each actor has two budgets, which limit how fast it can fill the disk. Beyond the one for refusals, these are only
 * counted. An act is always recorded, so beyond the other one, `admit` lets no further act begin.
 *
 * Anybody can cause a refusal, so refusals go only to syslog while the log needs the rest of the disk.
 *
 * The agent never waits for the audit log. When a record cannot be written, the agent warns once and goes on.
 */

import { type ChildProcess, spawn } from 'node:child_process'
import { appendFile, rename, rm, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { HivemindError, isTokenActor, RateLimit } from '@hivemind/base'
import { errorFromCode } from '@hivemind/control'
import { lacksLogSpaceAt } from '../os/log-space.ts'
import type { Log } from '../os/logging.ts'
import { isRootActor } from './actors.ts'

export interface AuditRecord {
  readonly event:
    | 'call-refused'
    | 'role-asked'
    | 'role-refused'
    | 'role-restarted'
    | 'secret-used'
    | 'secret-refused'
    | 'debug-changed'
  /** `person:ann`, `role:dns`, or `nobody` for a caller without a valid token. */
  readonly actor: string
  /** The node or address that asked. */
  readonly from: string
  /** The route, the secret, or the role and its ask. */
  readonly object: string
  /** The reason that the caller gave. */
  readonly reason?: string
  /** Why it was refused; absent for what was allowed. */
  readonly code?: string
  /** The ID of the request, as in agent.log. */
  readonly request?: string
}

const FILE = 'audit.log'
const FILES = 4
const FILE_BYTES_MAX = 16 * 1024 * 1024
const RATES = {
  acts: { perSecond: 50, burst: 5_000 },
  refusals: { perSecond: 5, burst: 1_000 },
  /** Those of all actors together, because another node can invent actors. */
  allRefusals: { perSecond: 50, burst: 10_000 }
} as const
/** A longer record counts as several. */
const RECORD_BYTES = 512
/** How often the numbers of omitted refusals are written. */
const OMITTED_MS = 10_000

/** The actor of a caller without a valid token. */
const NOBODY = 'nobody'

/** A token has one budget, from wherever it calls, and so have all strangers. A role has one for each of its nodes. */
const budgetOf = ({ actor, from }: Pick<AuditRecord, 'actor' | 'from'>): string =>
  isTokenActor(actor) || actor === NOBODY ? actor : `${actor}@${from}`

/** What the code that carries out audited acts needs. */
export type Audit = Pick<AuditLog, 'admit' | 'record'>

/** The last of some refusals, with the number of the others. */
interface OmittedRecord extends AuditRecord {
  readonly omittedBefore: number
}

export class AuditLog {
  readonly #path: string
  readonly #log: Pick<Log, 'warn'>
  readonly #syslog: Pick<Syslog, 'write' | 'close'>
  readonly #acts = new RateLimit<string>(RATES.acts)
  readonly #refusals = new RateLimit<string>(RATES.refusals)
  readonly #allRefusals = new RateLimit<null>(RATES.allRefusals)
  /** By the budget that was used up; null for that of all actors. */
  readonly #omitted = new Map<string | null, OmittedRecord>()
  #omittedTimer: NodeJS.Timeout | undefined
  #lines: Array<{ readonly text: string; readonly isRefused: boolean }> = []
  #writing: Promise<void> | null = null
  #isBroken = false

  constructor(
    directory: { file(name: string): string },
    log: Pick<Log, 'warn'>,
    syslog: Pick<Syslog, 'write' | 'close'> = new Syslog(log)
  ) {
    this.#path = directory.file(FILE)
    this.#log = log
    this.#syslog = syslog
  }

  /** Call this before an act that may be recorded. Root is always admitted. @throws {HivemindError} HIVE_BUSY */
  admit(caller: Pick<AuditRecord, 'actor' | 'from'>): void {
    if (isRootActor(caller.actor) || this.#acts.allows(budgetOf(caller), performance.now())) return
    const { burst, perSecond } = RATES.acts
    const message =
      `${caller.actor} has exceeded its audit log rate limit of ${perSecond} records per second, with bursts of ` +
      `${burst}`
    throw new HivemindError({ ...errorFromCode('HIVE_BUSY', message), hint: 'Try again in a moment, at a lower rate.' })
  }

  record(record: AuditRecord): void {
    const budget = budgetOf(record)
    const nowMs = performance.now()
    if (record.code === undefined) this.#acts.charge(budget, nowMs, this.#append(record))
    else if (!this.#refusals.allows(budget, nowMs)) this.#omit(budget, record)
    else if (!this.#allRefusals.take(null, nowMs)) this.#omit(null, record)
    else this.#refusals.charge(budget, nowMs, this.#append(record))
  }

  /** Resolves when all records are in the file. */
  async close(): Promise<void> {
    this.#appendOmitted()
    this.#syslog.close()
    await this.#writing
  }

  #omit(budget: string | null, record: AuditRecord): void {
    if (this.#omitted.size === 0) this.#omittedTimer = setTimeout(() => this.#appendOmitted(), OMITTED_MS).unref()
    const last = this.#omitted.get(budget)
    this.#omitted.set(budget, { ...record, omittedBefore: last === undefined ? 0 : last.omittedBefore + 1 })
  }

  #appendOmitted(): void {
    clearTimeout(this.#omittedTimer)
    for (const record of this.#omitted.values()) this.#append(record)
    this.#omitted.clear()
  }

  /** @returns as how many records it counts */
  #append(record: AuditRecord): number {
    const text = JSON.stringify({ at: new Date().toISOString(), ...record })
    this.#lines.push({ text: `${text}\n`, isRefused: record.code !== undefined })
    this.#syslog.write(text)
    this.#writing ??= this.#write()
    return Math.ceil(Buffer.byteLength(text) / RECORD_BYTES)
  }

  async #write(): Promise<void> {
    await null // Records of one event loop turn are written together.
    while (this.#lines.length > 0) {
      const lines = this.#lines.splice(0)
      try {
        const isShort = await lacksLogSpaceAt(dirname(this.#path))
        const kept = lines.filter(({ isRefused }) => !(isShort && isRefused))
        await this.#rotate()
        await appendFile(this.#path, kept.map(({ text }) => text).join(''), { mode: 0o600 })
        if (kept.length < lines.length)
          throw new Error('the disk is nearly full, so denied requests are logged only to syslog')
        this.#isBroken = false
      } catch (error) {
        if (!this.#isBroken) this.#log.warn({ error: String(error) }, `records are missing in ${this.#path}`)
        this.#isBroken = true
      }
    }
    this.#writing = null
  }

  async #rotate(): Promise<void> {
    const size = await stat(this.#path).then(
      found => found.size,
      () => 0
    )
    if (size < FILE_BYTES_MAX) return
    await rm(`${this.#path}.${FILES - 1}`, { force: true })
    for (let older = FILES - 2; older >= 0; older--) {
      const name = older === 0 ? this.#path : `${this.#path}.${older}`
      await rename(name, `${this.#path}.${older + 1}`).catch(() => {}) // There may be fewer.
    }
  }
}

const SOCKET = '/dev/log'
const IDLE_MS = 10_000
/** Without a syslog, it is tried again after this time. */
const RETRY_MS = 60_000
/** Lines that wait for a slow syslog; more are lost. */
const WAITING_BYTES_MAX = 1024 * 1024

/**
 * Writes lines to the local syslog or journal. Node cannot send datagrams to /dev/log, so `logger` of util-linux does
 * that, and is ended when it is idle.
 */
export class Syslog {
  readonly #log: Pick<Log, 'warn'>
  readonly #socket: string
  #logger: ChildProcess | null = null
  #idle: NodeJS.Timeout | undefined
  #notBefore = 0
  #isBroken = false

  constructor(log: Pick<Log, 'warn'>, socket = SOCKET) {
    this.#log = log
    this.#socket = socket
  }

  write(line: string): void {
    if (this.#logger === null && performance.now() < this.#notBefore) return
    this.#logger ??= this.#start()
    const { stdin } = this.#logger
    if (stdin === null || stdin.writableLength > WAITING_BYTES_MAX) return
    stdin.write(`${line}\n`)
    clearTimeout(this.#idle)
    this.#idle = setTimeout(() => this.close(), IDLE_MS).unref()
  }

  close(): void {
    clearTimeout(this.#idle)
    this.#logger?.stdin?.end()
    this.#logger = null
  }

  #start(): ChildProcess {
    const words = ['--tag', 'hivemind', '--priority', 'authpriv.notice', '--size', '64KiB', '--socket-errors=on']
    const logger = spawn('logger', [...words, '--socket', this.#socket], { stdio: ['pipe', 'ignore', 'pipe'] })
    let problem = ''
    logger.stderr.on('data', chunk => {
      problem = `${problem}${String(chunk)}`.slice(0, 500)
    })
    logger.stdin.on('error', () => {}) // It has ended, which is reported below.
    logger.once('error', error => this.#failed(logger, error.message))
    logger.once('close', code => {
      if (code !== 0) this.#failed(logger, problem.trim())
    })
    logger.unref()
    return logger
  }

  #failed(logger: ChildProcess, problem: string): void {
    if (this.#logger === logger) this.#logger = null
    this.#notBefore = performance.now() + RETRY_MS
    if (!this.#isBroken) this.#log.warn({ problem }, 'audit records do not reach syslog; they are in audit.log')
    this.#isBroken = true
  }
}
