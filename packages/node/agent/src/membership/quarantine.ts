/**
 * The quarantine mark: why this voter must not take part in Raft (kernel/src/membership/quarantine.ts). It is durable,
 * so that the node does not vote after another start either. Archiving the state and `hivemind recover apply` remove
 * it.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import type { QuarantineReason } from '@hivemind/kernel'
import type { DataDirectory } from '../storage/data-directory.ts'

export const QUARANTINE_FILE = 'quarantine.json'

/** @throws {HivemindError} HIVE_AGENT_DISK */
export function writeQuarantine (directory: DataDirectory, { code, message }: QuarantineReason): void {
  directory.writeFile(QUARANTINE_FILE, `${JSON.stringify({ code, message })}\n`)
}

export const clearQuarantine = (directory: DataDirectory): void =>
  rmSync(directory.file(QUARANTINE_FILE), { force: true })

/** @returns null without a mark; an unreadable one counts */
export function readQuarantine (directory: DataDirectory): QuarantineReason | null {
  const path = directory.file(QUARANTINE_FILE)
  if (!existsSync(path)) return null
  try {
    const { code, message } = Object(JSON.parse(readFileSync(path, 'utf8'))) as Partial<QuarantineReason>
    if (typeof code === 'string' && typeof message === 'string') return { code, message }
  } catch { /* The mark counts anyway. */ }
  return { code: '', message: `the reason in ${path} cannot be read` }
}
