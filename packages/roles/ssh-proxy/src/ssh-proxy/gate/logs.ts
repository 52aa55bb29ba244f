/**
 * Two logs of the listener. Neither contains text that a client has chosen, so no client can incriminate another.
 * - `logins.log` has a line for each connection, for fail2ban.
 * - `forwards/` has a file for each UTC day and a line for each forward, for answering complaints about abuse.
 */
import { appendFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { dayOf } from '../../shared/accounting.ts'
import { plainAddress } from '../../shared/address-ranges.ts'
import { type Connection, FILES } from '../sessions.ts'
import type { Target } from './targets.ts'

const LOGIN_LOG_BYTES_MAX = 5_000_000

/** Only `failed` should lead to a ban. `refused` means a known key without access, or a limit. */
type Outcome = 'accepted' | 'refused' | 'failed'

export function logLogin(outcome: Outcome, address: string, detail: string): void {
  const from = address.replace(/^::ffff:(?=\d+\.)|%.*$/g, '')
  try {
    appendFileSync(FILES.log, `${new Date().toISOString()} ${outcome} ${from}: ${detail}\n`, { mode: 0o600 })
    if (statSync(FILES.log).size > LOGIN_LOG_BYTES_MAX) renameSync(FILES.log, `${FILES.log}.1`)
  } catch (error) {
    process.stdout.write(`cannot write ${FILES.log}: ${(error as Error).message}\n`)
  }
}

const DAY_MS = 86_400_000
const DAY_FILE = /^\d{4}-\d\d-\d\d\.log$/

/** @returns why the line could not be written; null if it was */
export function logForward({ user, from }: Pick<Connection, 'user' | 'from'>, to: Target, now: number): string | null {
  const line = `${new Date(now).toISOString()} ${user} from ${plainAddress(from)} to ${plainAddress(to.host)}`
  try {
    mkdirSync(FILES.forwards, { recursive: true, mode: 0o700 })
    appendFileSync(join(FILES.forwards, `${dayOf(now)}.log`), `${line} port ${to.port}\n`, { mode: 0o600 })
    return null
  } catch (error) {
    return `it cannot be logged: ${(error as Error).message}`
  }
}

/** Delete the files whose day ended more than so many days ago. */
export function expireForwards(days: number | undefined, now: number): void {
  if (days === undefined || !existsSync(FILES.forwards)) return
  const oldest = dayOf(now - days * DAY_MS)
  for (const name of readdirSync(FILES.forwards))
    if (DAY_FILE.test(name) && name < oldest) rmSync(join(FILES.forwards, name), { force: true })
}
