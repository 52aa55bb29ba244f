/**
 * Empties the cache before nginx starts: while it was off, something may have been purged, and the role may not know of
 * that yet.
 */
import { spawn } from 'node:child_process'
import { existsSync, readdirSync, renameSync } from 'node:fs'

const DIRECTORY = 'cache'
const OLD = 'cache.old-'

/** Removing many files takes long, so that is left to another process. */
export function emptyCache (): void {
  if (existsSync(DIRECTORY)) renameSync(DIRECTORY, `${OLD}${Date.now()}`)
  const old = readdirSync('.').filter(name => name.startsWith(OLD))
  if (old.length > 0) spawn('rm', ['-rf', ...old], { stdio: 'ignore' }).on('error', () => {})
}
