/**
 * The program that the agent starts. It removes what a killed nginx has left, namely workers that still hold the port,
 * the cache and the sockets, and then replaces itself with nginx.
 *
 * The cache must go because something may have been purged while nginx was off, and the role may not know of that yet.
 */
import { spawn } from 'node:child_process'
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { FILES, NGINX } from '../files.ts'
import { quitWorkers } from './workers.ts'

const CACHE = 'cache'
const OLD_CACHE = 'cache.old-'

/** Removing many files takes long, so that is left to another process. */
function emptyCache (): void {
  if (existsSync(CACHE)) renameSync(CACHE, `${OLD_CACHE}${Date.now()}`)
  const old = readdirSync('.').filter(name => name.startsWith(OLD_CACHE))
  if (old.length > 0) spawn('rm', ['-rf', ...old], { stdio: 'ignore' }).on('error', () => {})
}

quitWorkers()
emptyCache()
for (const socket of [FILES.control, FILES.relay]) rmSync(socket, { force: true })
process.execve?.(NGINX, [NGINX, '-p', '.', '-c', FILES.config, '-e', 'stderr', '-g', 'daemon off;'])
