/** Revokes keys on a disk that has no room for a second copy of authorized_keys. */
import { writeFileSync } from 'node:fs'
import type { Context } from '@hivemind/role'
import { readIfAny } from '@hivemind/system'
import { FILES } from '../sessions.ts'
import { splitLines } from './files.ts'

type Listener = Pick<ReturnType<Context<unknown, unknown>['process']>, 'status' | 'signal' | 'stop'>

/**
 * Erase every line that the wanted text lacks, and have the listener end the sessions of those keys. If even that
 * fails, as it can on a copy-on-write file system, stop the listener, which ends all sessions.
 */
export async function revokeInPlace(wanted: string, listener: Listener): Promise<void> {
  try {
    eraseLinesExcept(new Set(splitLines(wanted)))
    if ((await listener.status()).pid !== null) await listener.signal('SIGHUP')
  } catch {
    await listener.stop()
  }
}

/** No line moves, so an sshd that reads the file meanwhile cannot combine one user's options with another's key. */
function eraseLinesExcept(kept: ReadonlySet<string>): void {
  const present = readIfAny(FILES.authorizedKeys) ?? ''
  const erased = splitLines(present)
    .map(line => (kept.has(line) ? line : '\n'.repeat(Buffer.byteLength(line))))
    .join('')
  if (erased !== present) writeFileSync(FILES.authorizedKeys, erased, { flag: 'r+' })
}
