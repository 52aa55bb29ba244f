/**
 * The program that the agent starts. It removes what a killed nginx has left, namely workers that still hold the port,
 * the cache and the sockets, and then replaces itself with nginx.
 */
import { rmSync } from 'node:fs'
import { FILES, NGINX } from '../files.ts'
import { emptyCache } from './empty-cache.ts'
import { quitWorkers } from './workers.ts'

quitWorkers()
emptyCache()
for (const socket of [FILES.control, FILES.relay]) rmSync(socket, { force: true })
process.execve?.(NGINX, [NGINX, '-p', '.', '-c', FILES.config, '-e', 'stderr', '-g', 'daemon off;'])
