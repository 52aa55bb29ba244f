/**
 * Becomes nginx, after it has removed what a killed one left: workers that still have the port, and its sockets.
 */
import { rmSync } from 'node:fs'
import { emptyCache } from './empty-cache.ts'
import { FILES, NGINX } from '../files.ts'
import { quitWorkers } from './workers.ts'

quitWorkers()
emptyCache()
for (const socket of [FILES.control, FILES.relay]) rmSync(socket, { force: true })
process.execve?.(NGINX, [NGINX, '-p', '.', '-c', FILES.config, '-e', 'stderr', '-g', 'daemon off;'])
