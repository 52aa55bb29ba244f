/**
 * Counts the traffic of sessions, with a journal in the role's directory: a file for each session, and the ledger.
 *
 * The listener appends the user to a session's file at the login, and the session's shell appends the bytes at its end.
 * The role adds these to the ledger, and deletes a file only after the ledger with its last bytes is on disk.
 */
import { appendFileSync, mkdirSync } from 'node:fs'
import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Context } from '@hivemind/role'
import { readIfAny, replaceFile } from '@hivemind/system'
import * as z from 'zod'
import { countUsage, EMPTY_LEDGER, forgetUsers, type Ledger, type Measurement } from '../../shared/accounting.ts'
import { isLoggedIn } from '../limits.ts'
import { type Connection, readState } from '../sessions.ts'
import { connectionName, measureSockets } from './socket-counters.ts'

const DIRECTORY = 'accounting'
const LEDGER = 'usage.json'
const amount = z.number().min(0)
const ledgerSchema = z.object({
  users: z.record(z.string(), z.object({ days: z.record(z.string(), amount), sessions: amount, bytes: amount })),
  counted: z.record(z.string(), amount)
})

/** File of a session. Its lines are JSON objects with `user` or `bytes`, in any order. */
export const sessionFile = (id: string): string => join(DIRECTORY, id)

export const makeSessionDirectory = (): void => { mkdirSync(DIRECTORY, { recursive: true, mode: 0o700 }) }

export const recordUser = (id: string, user: string): void =>
  appendFileSync(sessionFile(id), `${JSON.stringify({ user })}\n`, { mode: 0o600 })

const recordSchema = z.object({ user: z.string().optional(), bytes: amount.optional() })
type SessionRecord = z.output<typeof recordSchema>

/** @returns what the lines say, and whether some cannot be read, as a crash of the machine may leave them */
function readRecord (text: string): SessionRecord & { readonly isDamaged: boolean } {
  const lines = text.split('\n').slice(0, -1).map(line => {
    try {
      return recordSchema.parse(JSON.parse(line))
    } catch { return null }
  })
  return Object.assign({ isDamaged: lines.includes(null) }, ...lines)
}

/** @throws when the file is damaged, because counting from zero would give everybody a new quota */
function readLedger (): Ledger {
  const text = readIfAny(LEDGER)
  if (text === null) return EMPTY_LEDGER
  try {
    return ledgerSchema.parse(JSON.parse(text))
  } catch {
    throw new Error(`${join(process.cwd(), LEDGER)} is damaged, so no bytes are counted; delete it to begin at zero`)
  }
}

/** How often the ledger is saved. Only a crash of the whole machine loses what was counted since then. */
const SAVE_MS = 30_000

export class Accounting {
  #ledger: Ledger | null = null
  #saved = ''
  #savedMs = -Infinity
  /** Sessions whose damaged files are reported. */
  readonly #damaged = new Set<string>()
  /** Sessions that had ended when they were counted last. */
  #complete: ReadonlySet<string> = new Set()

  /** Add the traffic of all sessions up to now to the ledger. */
  async count (users: ReadonlySet<string>, now: number, log: Context<unknown>['log']): Promise<Ledger> {
    this.#ledger ??= readLedger()
    // List the files before the connections: a session that has a file, and is not open afterwards, is complete.
    const ids = await readdir(DIRECTORY).catch(() => [])
    const connections = new Map((readState()?.connections ?? []).map(one => [one.id, one]))
    const ended = ids.filter(id => !connections.has(id))
    const measured = await this.#measure(ids, connections, log)
    this.#ledger = forgetUsers(countUsage(this.#ledger, measured, now), users)
    this.#complete = new Set(ended)
    if (performance.now() - this.#savedMs >= SAVE_MS) await this.#save(this.#ledger, ended)
    return this.#ledger
  }

  /** The traffic of some users since the last count, by name. This is cheap enough to run several times a second. */
  async uncounted (isWanted: (user: string) => boolean, log: Context<unknown>['log']): Promise<Map<string, number>> {
    const moved = new Map<string, number>()
    if (this.#ledger === null) return moved
    const { counted } = this.#ledger
    const ids = await readdir(DIRECTORY).catch(() => [])
    const open = readState()?.connections ?? []
    const others = new Set(open.filter(({ user }) => !isWanted(user)).map(({ id }) => id))
    const connections = new Map(open.filter(({ id }) => !others.has(id)).map(one => [one.id, one]))
    const measured = await this.#measure(ids.filter(id => !this.#complete.has(id) && !others.has(id)), connections, log)
    for (const { id, user, bytes } of measured)
      if (isWanted(user)) moved.set(user, (moved.get(user) ?? 0) + Math.max(0, bytes - (counted[id] ?? 0)))
    return moved
  }

  async #save (ledger: Ledger, ended: readonly string[]): Promise<void> {
    const text = JSON.stringify(ledger)
    if (text !== this.#saved) await replaceFile(LEDGER, text)
    this.#saved = text
    this.#savedMs = performance.now()
    for (const id of ended) {
      await rm(sessionFile(id), { force: true })
      this.#damaged.delete(id)
    }
  }

  /** The total of a session is in its file when it has ended; until then the kernel knows it. */
  async #measure (
    ids: readonly string[], connections: ReadonlyMap<string, Connection>, log: Context<unknown>['log']
  ): Promise<readonly Measurement[]> {
    const ports = new Set([...connections.values()].map(({ local }) => Number(local.split(' ')[1])))
    const sockets = await measureSockets(ports)
    const measured: Measurement[] = []
    for (const id of ids) {
      const connection = connections.get(id)
      const open =
        connection === undefined ? undefined : sockets.get(connectionName(connection.local, connection.remote))
      if (open !== undefined && connection !== undefined && isLoggedIn(connection)) {
        measured.push({ id, user: connection.user, bytes: open })
        continue
      }
      const { user, bytes, isDamaged } = readRecord(await readFile(sessionFile(id), 'utf8'))
      if (isDamaged && !this.#damaged.has(id)) {
        this.#damaged.add(id)
        log('warn', `${sessionFile(id)} is damaged, so bytes of ${user ?? 'a user'} may be missing`)
      }
      if (user !== undefined) measured.push({ id, user, bytes: bytes ?? open ?? 0 })
    }
    return measured
  }
}
