/** The listening sockets of this node, and which of them belong to the nginx in this directory. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { commandLineOf, processIds } from '@hivemind/system'
import { canonicalAddress, type Listener, type Protocol, readListeners } from '@hivemind/system/sockets'
import { FILES, NGINX } from '../files.ts'

export interface ListeningSocket extends Listener {
  readonly isOurs: boolean
}

export const ownAddresses = (): readonly string[] =>
  Object.values(networkInterfaces())
    .flatMap(all => all ?? [])
    .map(({ address }) => canonicalAddress(address))

export function listeningSockets(protocol: Protocol = 'tcp'): readonly ListeningSocket[] {
  const listeners = readListeners(protocol)
  const ours = new Set(nginxProcesses().flatMap(openFiles))
  return listeners.map(listener => ({ ...listener, isOurs: ours.has(`socket:[${listener.inode}]`) }))
}

export function isTakenByOthers(port: number): boolean {
  const sockets = listeningSockets().filter(one => one.port === port)
  return sockets.length > 0 && !sockets.some(({ isOurs }) => isOurs)
}

/** The descriptors of the sockets of a process: those that listen on a port, and all others. */
export function socketFilesOf(pid: number): Readonly<Record<'listeners' | 'otherSockets', readonly number[]>> {
  const listening = new Set([...readListeners('tcp'), ...readListeners('udp')].map(({ inode }) => `socket:[${inode}]`))
  const { listeners = [], otherSockets = [] } = Object.groupBy(readdirSync(`/proc/${pid}/fd`).map(Number), file => {
    const link = linkAt(`/proc/${pid}/fd/${file}`)
    return listening.has(link) ? 'listeners' : link.startsWith('socket:') ? 'otherSockets' : 'files'
  })
  return { listeners, otherSockets }
}

/** The pid of the master process. If the pid file is stale, those of a starting master and of orphaned workers. */
function nginxProcesses(): readonly number[] {
  const master = attempt(() => Number(readFileSync(FILES.pid, 'utf8')), 0)
  return isOurNginx(master) ? [master] : processIds().filter(isOurNginx)
}

function isOurNginx(pid: number): boolean {
  const [title = ''] = commandLineOf(pid)
  return (title === NGINX || title.startsWith('nginx: ')) && linkAt(`/proc/${pid}/cwd`) === process.cwd()
}

const openFiles = (pid: number): readonly string[] =>
  attempt(() => readdirSync(`/proc/${pid}/fd`), []).map(number => linkAt(`/proc/${pid}/fd/${number}`))

const linkAt = (path: string): string => attempt(() => readlinkSync(path), '')

/** Read from /proc with a fallback, because a process may end at any time, or belong to another account. */
function attempt<Value>(read: () => Value, otherwise: Value): Value {
  try {
    return read()
  } catch {
    return otherwise
  }
}
