/**
 * Changes the log retention of an agent and restarts it.
 *
 * Edits `agent.json`.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Fleet } from '../fleet.ts'

/** Keep only this many entries before the newest snapshot. */
export async function setRetention(fleet: Fleet, name: string, retainEntries: number): Promise<void> {
  const path = join(fleet.agent(name).dataDir, 'agent.json')
  await fleet.kill(name)
  const settings = JSON.parse(readFileSync(path, 'utf8')) as object
  writeFileSync(path, JSON.stringify({ ...settings, retainEntries }))
  await fleet.start(name)
}
