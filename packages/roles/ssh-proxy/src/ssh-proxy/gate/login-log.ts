/**
 * The file `logins.log`, for fail2ban: a line for each connection. It has no text that a client chose, so nobody can
 * have another address banned.
 */
import { appendFileSync, renameSync, statSync } from 'node:fs'
import { FILES } from '../sessions.ts'

const BYTES_MAX = 5_000_000

/** `refused` is for the owner of a known key and for limits, and must get nobody banned. */
type Outcome = 'accepted' | 'refused' | 'failed'

export function logLogin (outcome: Outcome, address: string, detail: string): void {
  const from = address.replace(/^::ffff:(?=\d+\.)|%.*$/g, '')
  try {
    appendFileSync(FILES.log, `${new Date().toISOString()} ${outcome} ${from}: ${detail}\n`, { mode: 0o600 })
    if (statSync(FILES.log).size > BYTES_MAX) renameSync(FILES.log, `${FILES.log}.1`)
  } catch (error) { process.stdout.write(`cannot write ${FILES.log}: ${(error as Error).message}\n`) }
}
