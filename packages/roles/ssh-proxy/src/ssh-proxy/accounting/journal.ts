/**
 * Counts the traffic of sessions, with a journal in the role's directory: a file for each session, and the ledger.
 *
 * The listener appends the user to a session's file at the login, and the session's shell appends the bytes at its end.
 * The role adds these to the ledger, and deletes a file only after the ledger with its last bytes is on disk.
 *
 * The cluster keeps what a node has reported under the node's id. So a machine that joins again with a new id begins
 * with only the usage that it could not report.
 */
import { appendFileSync, mkdirSync } from 'node:fs'
import { readdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Context } from '@hivemind/role'
import { readIfAny, replaceFile } from '@hivemind/system'
import * as z from 'zod'
import {
  addUsage,
  countUsage,
  dayOf,
  EMPTY_LEDGER,
  forgetUsers,
  type Ledger,
  type Measurement,
  usageOf
} from '../../shared/accounting.ts'
import { type KeptCount, lostSince } from '../../shared/kept-counts.ts'
import type { OwnPeriods } from '../../shared/quota.ts'
import { isLoggedIn } from '../limits.ts'
import { type Connection, readState } from '../sessions.ts'
import { connectionName, measureSockets } from './socket-counters.ts'

const DIRECTORY = 'accounting'
const LEDGER = 'usage.json'
const amount = z.number().min(0)
const usersSchema = z.record(
  z.string(),
  z.object({ days: z.record(z.string(), amount), sessions: amount, bytes: amount })
)
const ledgerSchema = z.object({
  users: usersSchema,
  counted: z.record(z.string(), amount),
  node: z.string().optional(),
  day: z.string().optional(),
  unreported: usersSchema.default({})
})

interface NodeLedger extends Ledger {
  readonly node: string
  /** The day of the last count. */
  readonly day?: string | undefined
  /** The part of `users` that was counted since the node lost contact with its cluster. */
  readonly unreported: Ledger['users']
}

/** The id of this node, and whether what it publishes now reaches the cluster. */
interface Reporter {
  readonly node: string
  readonly isHeard: boolean
}

/** File of a session. Its lines are JSON objects with `user` or `bytes`, in any order. */
export const sessionFile = (id: string): string => join(DIRECTORY, id)

export const makeSessionDirectory = (): void => {
  mkdirSync(DIRECTORY, { recursive: true, mode: 0o700 })
}

export const recordUser = (id: string, user: string): void =>
  appendFileSync(sessionFile(id), `${JSON.stringify({ user })}\n`, { mode: 0o600 })

const recordSchema = z.object({ user: z.string().optional(), bytes: amount.optional() })
type SessionRecord = z.output<typeof recordSchema>

/** @returns what the lines say, and whether some cannot be read, as a crash of the machine may leave them */
function readRecord(text: string): SessionRecord & { readonly isDamaged: boolean } {
  const lines = text
    .split('\n')
    .slice(0, -1)
    .map(line => {
      try {
        return recordSchema.parse(JSON.parse(line))
      } catch {
        return null
      }
    })
  return Object.assign({ isDamaged: lines.includes(null) }, ...lines)
}

/** @throws when the file is damaged, because counting from zero would give everybody a new quota */
function readLedger(node: string): NodeLedger {
  const text = readIfAny(LEDGER)
  if (text === null) return { ...EMPTY_LEDGER, node, unreported: {} }
  try {
    const { users, counted, node: owner = node, day, unreported } = ledgerSchema.parse(JSON.parse(text))
    return { users: owner === node ? users : unreported, counted, node, day, unreported }
  } catch {
    throw new Error(
      `${join(process.cwd(), LEDGER)} is damaged, so no bytes are counted; delete it to continue from the ` +
        "cluster's counts"
    )
  }
}

/**
 * sshd goes on while the role is stopped, so a session may have ended on an earlier day, when its file was last
 * written. A time before the last count or in the future comes from a wrong clock.
 */
async function withEndDay(session: Measurement, lastCount: string, today: string): Promise<Measurement> {
  const day = dayOf((await stat(sessionFile(session.id))).mtimeMs)
  return day >= lastCount && day < today ? { ...session, day } : session
}

export class Accounting {
  #ledger: NodeLedger | null = null
  /** The first count of this process, which has all that the journal and the open sessions could still tell. */
  #first: Ledger['users'] | null = null
  #saved = ''
  /** Sessions whose damaged files are reported. */
  readonly #damaged = new Set<string>()
  /** Sessions that had ended when they were counted last. */
  #complete: ReadonlySet<string> = new Set()

  /** Add the traffic of all sessions up to now to the ledger. */
  async count(
    { node, isHeard }: Reporter,
    users: ReadonlySet<string>,
    now: number,
    log: Context<unknown>['log']
  ): Promise<Ledger> {
    this.#ledger ??= readLedger(node)
    // List the files before the connections: a session that has a file, and is not open afterwards, is complete.
    const ids = await readdir(DIRECTORY).catch(() => [])
    const connections = new Map((readState()?.connections ?? []).map(one => [one.id, one]))
    const ended = ids.filter(id => !connections.has(id))
    const today = dayOf(now)
    const { counted, unreported, day = today } = this.#ledger
    const measured = await Promise.all(
      (await this.#measure(ids, connections, log)).map(async one =>
        day === today || connections.has(one.id) ? one : await withEndDay(one, day, today)
      )
    )
    this.#ledger = {
      ...forgetUsers(countUsage(this.#ledger, measured, now), users),
      node,
      day: today,
      unreported: isHeard ? {} : countUsage({ users: unreported, counted }, measured, now).users
    }
    this.#first ??= this.#ledger.users
    this.#complete = new Set(ended)
    return this.#ledger
  }

  /**
   * Add what earlier processes have reported beyond the first count of this one. This can be repeated.
   *
   * @returns the bytes that were added
   */
  restore(counts: readonly KeptCount[], now: number, periods: OwnPeriods): number {
    if (this.#ledger === null || this.#first === null) return 0
    let bytes = 0
    for (const kept of counts) {
      const { user } = kept
      // A count that the ledger has reached may come from this process, whose traffic would then count twice.
      if (kept.bytes <= (usageOf(this.#ledger.users, user)?.bytes ?? 0)) continue
      const lost = lostSince(kept, usageOf(this.#first, user), now, periods.get(user))
      if (lost === null) continue
      this.#first = addUsage(this.#first, user, lost)
      this.#ledger = { ...this.#ledger, users: addUsage(this.#ledger.users, user, lost) }
      bytes += lost.bytes
    }
    return bytes
  }

  /** The traffic of some users since the last count, by name. This is cheap enough to run several times a second. */
  async uncounted(isWanted: (user: string) => boolean, log: Context<unknown>['log']): Promise<Map<string, number>> {
    const moved = new Map<string, number>()
    if (this.#ledger === null) return moved
    const { counted } = this.#ledger
    const ids = await readdir(DIRECTORY).catch(() => [])
    const open = readState()?.connections ?? []
    const others = new Set(open.filter(({ user }) => !isWanted(user)).map(({ id }) => id))
    const connections = new Map(open.filter(({ id }) => !others.has(id)).map(one => [one.id, one]))
    const measured = await this.#measure(
      ids.filter(id => !this.#complete.has(id) && !others.has(id)),
      connections,
      log
    )
    for (const { id, user, bytes } of measured)
      if (isWanted(user)) moved.set(user, (moved.get(user) ?? 0) + Math.max(0, bytes - (counted[id] ?? 0)))
    return moved
  }

  /** Whether the session of a user has ended since the last count. */
  async hasEndedSession(log: Context<unknown>['log']): Promise<boolean> {
    const ids = await readdir(DIRECTORY).catch(() => [])
    const open = new Set(readState()?.connections.map(({ id }) => id))
    return (
      (
        await this.#measure(
          ids.filter(id => !open.has(id) && !this.#complete.has(id)),
          new Map(),
          log
        )
      ).length > 0
    )
  }

  /** Call this after each report, because a new id would report again what the saved ledger lacks. */
  async save(): Promise<void> {
    if (this.#ledger === null) return
    const text = JSON.stringify(this.#ledger)
    if (text !== this.#saved) await replaceFile(LEDGER, text)
    this.#saved = text
    for (const id of this.#complete) {
      await rm(sessionFile(id), { force: true })
      this.#damaged.delete(id)
    }
  }

  /** The total of a session is in its file when it has ended; until then the kernel knows it. */
  async #measure(
    ids: readonly string[],
    connections: ReadonlyMap<string, Connection>,
    log: Context<unknown>['log']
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
