/**
 * The program that the agent starts. It removes what a killed nginx has left, namely workers that still hold the port,
 * the cache and the sockets, and then replaces itself with nginx.
 *
 * The cache must go because something may have been purged while nginx was off, and the role may not know of that yet.
 */
import { spawn } from 'node:child_process'
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { FILES, NGINX, NGINX_COMMAND } from '../files.ts'
import { testModules } from './config-test.ts'
import { acceptingWorkers, quitWorkers } from './workers.ts'

const CACHE = 'cache'
const OLD_CACHE = 'cache.old-'

/** Removing many files takes long, so that is left to another process. */
function emptyCache(): void {
  if (existsSync(CACHE)) renameSync(CACHE, `${OLD_CACHE}${Date.now()}`)
  const old = readdirSync('.').filter(name => name.startsWith(OLD_CACHE))
  if (old.length > 0) spawn('rm', ['-rf', ...old], { stdio: 'ignore' }).on('error', () => {})
}

/** Workers serve without their master, so they stay if the installed program cannot even load its modules. */
async function requireWorkingProgram(): Promise<void> {
  const refusal = await testModules('launcher.conf')
  if (refusal === null) return
  process.stderr.write(`${refusal}\n`)
  process.exit(1)
}

// The role sends this signal to make nginx reopen its logs, and Node would open a debugger.
process.on('SIGUSR1', () => {})
if (acceptingWorkers().length > 0) await requireWorkingProgram()
quitWorkers()
emptyCache()
for (const socket of [FILES.control, FILES.relay]) rmSync(socket, { force: true })
process.execve?.(NGINX, NGINX_COMMAND)
