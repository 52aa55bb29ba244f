/** Finds out how far a starting container is, from its sockets and processes. See proc_net(5). */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { basename } from 'node:path'
import { commandLineOf, type Endpoint, processIds } from '@hivemind/system'
import { readListeners } from '@hivemind/system/sockets'
import { parseSockets } from '../../../networks/node-ports.ts'
import { childrenOf } from '../exec/exec.ts'
import type { Stage } from './rules.ts'

const SHELL = /^(a|ba|da)?sh$/
const INIT = /^(docker-init|dumb-init|tini(-static)?|catatonit)$/

/** The tables of sockets: the column and value that mark a listener, and the column with its inode. */
const TCP = { files: ['tcp', 'tcp6'], column: 3, listening: '0A', inode: 9 }
const UNIX = { files: ['unix'], column: 3, listening: '00010000', inode: 6 }

interface Listener {
  /** The name that the socket has in /proc/PID/fd. */
  readonly name: string
  /** Undefined for a Unix socket, and for one on the loopback. */
  readonly publicPort: number | undefined
}

/** A process may end, or close a file, at any time. */
function unlessGone<Result> (read: () => Result): Result | undefined {
  try { return read() } catch { return undefined }
}

const listenersOf = (pid: number): readonly Listener[] => [TCP, UNIX].flatMap(table => table.files
  .flatMap(file => unlessGone(() => readFileSync(`/proc/${pid}/net/${file}`, 'latin1').split('\n')) ?? [])
  .flatMap(line => {
    const columns = line.trim().split(/ +/)
    if (columns[table.column] !== table.listening) return []
    return [{ name: `socket:[${columns[table.inode]}]`, publicPort: parseSockets(line, 'tcp')[0]?.port }]
  }))

const targetOf = (link: string): string | undefined => unlessGone(() => readlinkSync(link))

/** What the processes of a container have open. Its network namespace may also have the sockets of others. */
function openFiles (main: number): ReadonlySet<string | undefined> {
  const namespace = targetOf(`/proc/${main}/ns/pid`)
  return new Set(processIds().filter(pid => targetOf(`/proc/${pid}/ns/pid`) === namespace).flatMap(pid =>
    unlessGone(() => readdirSync(`/proc/${pid}/fd`))?.map(number => targetOf(`/proc/${pid}/fd/${number}`)) ?? []))
}

/** Whether the entry point's script still runs. Such a script ends by replacing itself with the real server. */
function runsScript (pid: number): boolean {
  const program = basename(commandLineOf(pid)[0] ?? '')
  return INIT.test(program) ? childrenOf([pid]).some(runsScript) : SHELL.test(program)
}

/**
 * @param pid - the container's main process
 * @param ports - the ports on which it may serve
 */
export function stageOf (pid: number, ports: readonly number[]): Stage {
  const listeners = ports.length === 0 ? [] : listenersOf(pid)
  if (listeners.some(({ publicPort = 0 }) => ports.includes(publicPort))) return 'serving'
  if (listeners.length === 0 || !runsScript(pid)) return 'unknown'
  const files = openFiles(pid)
  const own = listeners.filter(({ name }) => files.has(name))
  return own.length > 0 && own.every(({ publicPort }) => publicPort === undefined) ? 'initializing' : 'unknown'
}

/** Whether the container with this main process listens on a TCP port that others can reach. */
export function takesConnections (pid: number): boolean {
  const listeners = listenersOf(pid).filter(({ publicPort }) => publicPort !== undefined)
  if (listeners.length === 0) return false
  const files = openFiles(pid)
  return listeners.some(({ name }) => files.has(name))
}

/** Where the container with this main process listens for TCP, in a steady order. */
export function endpointsOf (pid: number): readonly Endpoint[] {
  const listeners = unlessGone(() => readListeners('tcp', pid)) ?? []
  if (listeners.length === 0) return []
  const files = openFiles(pid)
  const own = listeners.filter(({ inode }) => files.has(`socket:[${inode}]`))
  return [...new Map(own.map(({ host, port }) => [`${host} ${port}`, { host, port }])).values()]
    .sort((one, other) => one.port - other.port || one.host.localeCompare(other.host))
}
