/**
 * Users download a file through the pool's proxies at each stop. The report of every month must stay within 1 % of what
 * they got. One user has a monthly quota and another expires, and they must be refused exactly while that applies.
 */
import { spawn } from 'node:child_process'
import { buffer } from 'node:stream/consumers'
import { monthOf } from '@hivemind/system'
import { sshArguments } from '../../mixed/clients.ts'
import { addUser, outsideOf } from '../../mixed/site.ts'
import { dayOf } from '../dates.ts'
import { ANSWER_MS, ask, type Subject, type, type World } from '../world.ts'
import type { Pool } from './pool.ts'

/** The handshakes of ssh count too, and must be far below 1 % of this. */
const FILE_BYTES = 16_000_000
/** The end of a quota drops what is still on its way to the client, so small files use up the last of it. */
const SMALL_FILES = 4
const SMALL_FILE_BYTES = 125_000
const QUOTA_BYTES = 2 * FILE_BYTES + SMALL_FILES * SMALL_FILE_BYTES
const USERS = { regular: 'ada', limited: 'bob', guest: 'eve' } as const

interface ReportRow {
  readonly name: string
  readonly bytes: number
  readonly complete: boolean
}

export class Usage implements Subject {
  readonly #world: World
  readonly #pool: Pool
  readonly #downloads: Array<{ readonly month: string; readonly user: string; readonly bytes: number }> = []
  /** The logins that have gone as expected on a day. Repeating them would add traffic. */
  readonly #confirmed = new Set<string>()

  constructor(world: World, pool: Pool) {
    this.#world = world
    this.#pool = pool
  }

  async setUp(): Promise<void> {
    const world = this.#world
    const { site } = this.#world
    world.serve('file', bytes => Buffer.alloc(Number(bytes)))
    await type(world, `role enable ssh-proxy -l pool=px --set targets=${outsideOf(site)}`)
    await addUser(site, USERS.regular)
    await addUser(site, USERS.limited, '--quota', `${QUOTA_BYTES / 1e6}MB/month`)
    await addUser(site, USERS.guest, '--expires', dayOf(world.calendar.expiryMs))
  }

  async *complaints(): AsyncIterable<string> {
    for (const user of Object.values(USERS)) {
      for (const host of this.#pool.hosts) {
        const mayLogIn = this.#mayLogIn(user)
        const login = [dayOf(this.#world.now), user, host, mayLogIn].join()
        if (this.#confirmed.has(login)) continue
        const isAdmitted = (await this.#download(user, host, 0)) > 0
        if (isAdmitted === mayLogIn) this.#confirmed.add(login)
        else yield `${user} is ${mayLogIn ? 'refused' : 'admitted'} at ${host}`
      }
    }
    for (const month of this.#world.months) yield* this.#checkReport(month)
  }

  async use(): Promise<void> {
    for (const user of Object.values(USERS)) {
      for (const host of this.#pool.hosts) {
        if (!this.#mayLogIn(user)) continue
        const bytes = await this.#countedDownload(user, host, FILE_BYTES)
        if (bytes < FILE_BYTES) throw new Error(`${user} has got only ${bytes} bytes at ${host}`)
        if (this.#mayLogIn(user)) continue
        for (let file = 0; file < SMALL_FILES; file++) await this.#countedDownload(user, host, SMALL_FILE_BYTES)
      }
    }
  }

  async #countedDownload(user: string, host: string, size: number): Promise<number> {
    const bytes = await this.#download(user, host, size)
    this.#downloads.push({ month: monthOf(this.#world.now), user, bytes })
    return bytes
  }

  async *#checkReport(month: string): AsyncIterable<string> {
    const rows = await ask<readonly ReportRow[]>(this.#world.site, 'accounts', 'user-usage', { month })
    const hasEnded = month < monthOf(this.#world.now)
    if (hasEnded && !rows.every(({ complete }) => complete)) yield `the report of ${month} is incomplete`
    for (const user of Object.values(USERS)) {
      const moved = this.#movedBy(user, month)
      const reported = rows.find(({ name }) => name === user)?.bytes ?? 0
      // Before the month's first download, only logins have counted.
      if (Math.abs(reported - moved) > Math.max(moved, FILE_BYTES) / 100)
        yield `the report of ${month} has ${reported} bytes for ${user}, who has moved ${moved}`
    }
  }

  #movedBy(user: string, month: string): number {
    return this.#downloads.reduce((sum, one) => (one.user === user && one.month === month ? sum + one.bytes : sum), 0)
  }

  #mayLogIn(user: string): boolean {
    const { now, calendar } = this.#world
    if (user === USERS.limited) return this.#movedBy(user, monthOf(now)) < 2 * FILE_BYTES
    return user !== USERS.guest || now < calendar.expiryMs
  }

  /** @returns the bytes that have arrived, with the head of the answer; 0 for a user who is refused */
  async #download(user: string, host: string, bytes: number): Promise<number> {
    const words = sshArguments(this.#world.site, user, host)
    const ssh = spawn('ssh', words, { stdio: ['pipe', 'pipe', 'ignore'], timeout: 6 * ANSWER_MS })
    ssh.stdin.on('error', () => {}).write(`GET /file/${bytes} HTTP/1.0\r\n\r\n`)
    const { length } = await buffer(ssh.stdout)
    ssh.stdin.end()
    return length
  }
}
