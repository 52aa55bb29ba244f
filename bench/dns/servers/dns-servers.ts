/** Starts name servers as separate processes: ours, and knot with a copy of its zone. */
import { type ChildProcess, spawn } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { copyFileSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { freePort, until } from '../../../test/rig/index.ts'
import { SERVER_PATH } from '../../measure/processes.ts'

export interface DnsServer {
  readonly port: number
  readonly pid: number
  readonly stop: () => Promise<void>
}

function serverOf(child: ChildProcess, port: number, directory: string): DnsServer {
  return {
    port,
    pid: child.pid ?? 0,
    async stop() {
      const ended = once(child, 'exit')
      if (child.kill('SIGKILL')) await ended
      rmSync(directory, { recursive: true, force: true })
    }
  }
}

const waitForAnswer = async (port: number): Promise<void> => {
  const resolver = new Resolver({ timeout: 500, tries: 1 })
  resolver.setServers([`127.0.0.1:${port}`])
  await until(`a server on port ${port}`, () => resolver.resolve4('h1.node.hive.test'))
}

/**
 * @param hosts - number of nodes; each four of them have a service
 * @param workers - the setting `workers` of the role
 * @param release - a built checkout of another release; by default this one
 */
export async function startOurServer(hosts: number, workers: number, release?: string): Promise<DnsServer> {
  const directory = mkdtempSync(join(tmpdir(), 'hm-bench-dns-'))
  const port = await freePort()
  let program = fileURLToPath(new URL('./dns-server-process.ts', import.meta.url))
  if (release !== undefined) {
    // Imports of a copy lead to the packages of that release.
    symlinkSync(join(release, 'node_modules'), join(directory, 'node_modules'))
    copyFileSync(program, join(directory, 'server.mts'))
    program = join(directory, 'server.mts')
  }
  const conditions = release === undefined ? process.execArgv : []
  const args = [...conditions, program, String(port), String(hosts), directory, String(workers)]
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'inherit'] })
  await waitForAnswer(port)
  return serverOf(child, port, directory)
}

/** @param workers - number of threads for UDP */
export async function startKnot(primary: DnsServer, workers: number): Promise<DnsServer> {
  const directory = mkdtempSync(join(tmpdir(), 'hm-bench-knot-'))
  const port = await freePort()
  writeFileSync(
    join(directory, 'knot.conf'),
    `server:
  listen: 127.0.0.1@${port}
  rundir: ${directory}
  udp-workers: ${workers}
  tcp-workers: 1
  background-workers: 1
log:
  - target: stderr
    any: error
database:
  storage: ${directory}
remote:
  - id: primary
    address: 127.0.0.1@${primary.port}
zone:
  - domain: hive.test
    storage: ${directory}
    master: primary
    zonefile-sync: -1
    semantic-checks: off
`
  )
  const env = { ...process.env, PATH: SERVER_PATH }
  const child = spawn('knotd', ['-c', join(directory, 'knot.conf')], { stdio: ['ignore', 'ignore', 'inherit'], env })
  await waitForAnswer(port)
  return serverOf(child, port, directory)
}
