/** For a moment after a reload, the old workers of nginx accept connections beside the new ones. Reads proc(5). */
import { readFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { commandLineOf, processIds, statOf } from '@hivemind/system'
import { type Node, until } from '../rig/index.ts'

/** A worker has the title of the master until it sets its own, and adds "is shutting down" when it stops accepting. */
const ACCEPTING = /^nginx: (master process|worker process$)/

/** Call it when a new worker has answered. It waits until only the new ones accept, of which each core has one. */
export async function endOfReload({ dataDir }: Node): Promise<void> {
  const master = Number(readFileSync(join(dataDir, 'roles/nginx/nginx.pid'), 'utf8'))
  const accepts = (pid: number): boolean =>
    statOf(pid)?.parent === master && ACCEPTING.test(commandLineOf(pid).join(' ').trim())
  await until('the end of the reload', async () => processIds().filter(accepts).length <= cpus().length)
}
