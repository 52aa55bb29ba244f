/** Finds out how far a starting container is, from its sockets and processes. See proc_net(5). */
import { readlinkSync } from 'node:fs'
import { basename } from 'node:path'
import { commandLineOf, type Endpoint, processIds } from '@hivemind/system'
import { openFilesOf, readHead, readListeners, unlessGone } from '@hivemind/system/sockets'
import { parseSockets } from '../../../networks/node-ports.ts'
import { childrenOf } from '../exec/exec.ts'
import type { Stage } from './rules.ts'

const SHELL = /^(a|ba|da)?sh$/
const INIT = /^(docker-init|dumb-init|tini(-static)?|catatonit)$/

/** A scan blocks the role, and a container can open millions of files and sockets. */
const FILES_MAX = 10_000
const TABLE_BYTES_MAX = 2 ** 20

/** The tables of sockets: the column and value that mark a listener, and the column with its inode. */
const TCP = { files: ['tcp', 'tcp6'], column: 3, listening: '0A', inode: 9 }
const UNIX = { files: ['unix'], column: 3, listening: '00010000', inode: 6 }

interface Listener {
  /** The name that the socket has in /proc/PID/fd. */
  readonly name: string
  /** Undefined for a Unix socket, and for one on the loopback. */
  readonly publicPort: number | undefined
}

const listenersOf = (pid: number): readonly Listener[] =>
  [TCP, UNIX].flatMap(table =>
    table.files
      .flatMap(file => unlessGone(() => readHead(`/proc/${pid}/net/${file}`, TABLE_BYTES_MAX).split('\n')) ?? [])
      .flatMap(line => {
        const columns = line.trim().split(/ +/)
        if (columns[table.column] !== table.listening) return []
        return [{ name: `socket:[${columns[table.inode]}]`, publicPort: parseSockets(line, 'tcp')[0]?.port }]
      })
  )

const targetOf = (link: string): string | undefined => unlessGone(() => readlinkSync(link))

/** What the processes of a container have open. Its network namespace may also have the sockets of others. */
function openFiles(main: number): { readonly files: ReadonlySet<string>; readonly isComplete: boolean } {
  const namespace = targetOf(`/proc/${main}/ns/pid`)
  const files: string[] = []
  for (const pid of processIds()) {
    if (targetOf(`/proc/${pid}/ns/pid`) === namespace) files.push(...openFilesOf(pid, FILES_MAX + 1 - files.length))
    if (files.length > FILES_MAX) break
  }
  return { files: new Set(files), isComplete: files.length <= FILES_MAX }
}

/** Whether the entry point's script still runs. Such a script ends by replacing itself with the real server. */
function runsScript(pid: number): boolean {
  const program = basename(commandLineOf(pid)[0] ?? '')
  return INIT.test(program) ? childrenOf([pid]).some(runsScript) : SHELL.test(program)
}

/**
 * @param pid - the container's main process
 * @param ports - the ports on which it may serve
 */
export function stageOf(pid: number, ports: readonly number[]): Stage {
  const listeners = ports.length === 0 ? [] : listenersOf(pid)
  if (listeners.some(({ publicPort = 0 }) => ports.includes(publicPort))) return 'serving'
  if (listeners.length === 0 || !runsScript(pid)) return 'unknown'
  const { files, isComplete } = openFiles(pid)
  if (!isComplete) return 'unknown'
  const own = listeners.filter(({ name }) => files.has(name))
  return own.length > 0 && own.every(({ publicPort }) => publicPort === undefined) ? 'initializing' : 'unknown'
}

/** Whether the container with this main process listens on a TCP port that others can reach. */
export function takesConnections(pid: number): boolean {
  const listeners = listenersOf(pid).filter(({ publicPort }) => publicPort !== undefined)
  if (listeners.length === 0) return false
  const { files } = openFiles(pid)
  return listeners.some(({ name }) => files.has(name))
}

/** Where the container with this main process listens for TCP, in a steady order. Empty if it has too many files. */
export function endpointsOf(pid: number): readonly Endpoint[] {
  const listeners = unlessGone(() => readListeners('tcp', pid, TABLE_BYTES_MAX)) ?? []
  if (listeners.length === 0) return []
  const { files, isComplete } = openFiles(pid)
  if (!isComplete) return []
  const own = listeners.filter(({ inode }) => files.has(`socket:[${inode}]`))
  return [...new Map(own.map(({ host, port }) => [`${host} ${port}`, { host, port }])).values()].sort(
    (one, other) => one.port - other.port || one.host.localeCompare(other.host)
  )
}
