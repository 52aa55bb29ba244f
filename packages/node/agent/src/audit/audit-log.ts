/**
 * The audit log of this agent: refused calls, requests that have a role change something, uses of secrets, and changes
 * of its log level and trace. One JSON object a line, in `audit.log` of the data directory and in syslog.
 *
 * The agent never waits for it. When a record cannot be written, the agent warns once and goes on.
 */
import { appendFile, rename, rm, stat } from 'node:fs/promises'
import { RateLimit } from '@hivemind/base'
import type { Log } from '../http/service.ts'
import { Syslog } from './syslog.ts'

export interface AuditRecord {
  readonly event: 'call-refused' | 'role-asked' | 'role-refused' | 'secret-used' | 'secret-refused' | 'debug-changed'
  /** `person:ann`, `role:dns`, or `nobody` for a caller without a valid token. */
  readonly actor: string
  /** The node or address that asked. */
  readonly from: string
  /** The route, the secret, or the role and its ask. */
  readonly object: string
  /** As the caller gave it. */
  readonly reason?: string
  /** Why it was refused; absent for what was allowed. */
  readonly code?: string
  /** Its number in agent.log. */
  readonly request?: string
}

const FILE = 'audit.log'
const FILES = 4
const FILE_BYTES_MAX = 16 * 1024 * 1024
/** Callers cannot fill the disk faster; records beyond are counted. Those without a token have a limit of their own. */
const RATE = { perSecond: 50, burst: 1_000 }

/** The actor of a caller without a valid token. */
const NOBODY = 'nobody'

export class AuditLog {
  readonly #path: string
  readonly #log: Pick<Log, 'warn'>
  readonly #syslog: Pick<Syslog, 'write' | 'close'>
  readonly #rate = new RateLimit<string>(RATE)
  #lines: string[] = []
  #writing: Promise<void> | null = null
  #omitted = 0
  #isBroken = false

  constructor (
    directory: { file (name: string): string },
    log: Pick<Log, 'warn'>,
    syslog: Pick<Syslog, 'write' | 'close'> = new Syslog(log)
  ) {
    this.#path = directory.file(FILE)
    this.#log = log
    this.#syslog = syslog
  }

  record (record: AuditRecord): void {
    const isStranger = record.actor === NOBODY || record.code === 'HIVE_API_UNAUTHENTICATED'
    if (!this.#rate.take(isStranger ? NOBODY : '', performance.now())) {
      this.#omitted++
      return
    }
    const omitted = this.#omitted === 0 ? {} : { omittedBefore: this.#omitted }
    this.#omitted = 0
    const text = JSON.stringify({ at: new Date().toISOString(), ...record, ...omitted })
    this.#lines.push(`${text}\n`)
    this.#syslog.write(text)
    this.#writing ??= this.#write()
  }

  /** Resolves when all records are in the file. */
  async close (): Promise<void> {
    this.#syslog.close()
    await this.#writing
  }

  async #write (): Promise<void> {
    await null // Records of one event loop turn are written together.
    while (this.#lines.length > 0) {
      const text = this.#lines.splice(0).join('')
      try {
        await this.#rotate()
        await appendFile(this.#path, text, { mode: 0o600 })
        this.#isBroken = false
      } catch (error) {
        if (!this.#isBroken) this.#log.warn({ error: String(error) }, `records are missing in ${this.#path}`)
        this.#isBroken = true
      }
    }
    this.#writing = null
  }

  async #rotate (): Promise<void> {
    const size = await stat(this.#path).then(found => found.size, () => 0)
    if (size < FILE_BYTES_MAX) return
    await rm(`${this.#path}.${FILES - 1}`, { force: true })
    for (let older = FILES - 2; older >= 0; older--) {
      const name = older === 0 ? this.#path : `${this.#path}.${older}`
      await rename(name, `${this.#path}.${older + 1}`).catch(() => {}) // There may be fewer.
    }
  }
}
