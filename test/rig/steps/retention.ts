/**
 * Changes the log retention of an agent and restarts it.
 *
 * Edits `agent.json`.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Site } from '../site.ts'

/** Keep only this many entries before the newest snapshot. */
export async function setRetention(site: Site, name: string, retainEntries: number): Promise<void> {
  const path = join(site.node(name).dataDir, 'agent.json')
  await site.node(name).kill()
  const settings = JSON.parse(readFileSync(path, 'utf8')) as object
  writeFileSync(path, JSON.stringify({ ...settings, retainEntries }))
  await site.node(name).start()
}
