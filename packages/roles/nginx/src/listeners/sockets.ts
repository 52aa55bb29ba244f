/** The sockets of this node (proc(5)), and which of those that listen belong to the nginx in this directory. */

import { closeSync, existsSync, openSync, readdirSync, readFileSync, readlinkSync, readSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { endianness, networkInterfaces } from 'node:os'
import { commandLineOf, type Endpoint, processIds } from '@hivemind/system'
import { FILES, NGINX } from '../files.ts'
import { canonicalAddress } from '../routes/target.ts'

export interface ListeningSocket extends Endpoint {
  readonly inode: string
  readonly isOurs: boolean
}

export type Protocol = 'tcp' | 'udp'

/** Address, port and inode of a line with the state LISTEN. */
const LISTENING = /^ *\d+: (\w+):(\w+) \S+ 0A(?: +\S+){5} +(\d+) .*\n/gm
/** The same for a socket of UDP without a peer. */
const BOUND = /^ *\d+: (\w+):(\w+) \S+ 07(?: +\S+){5} +(\d+) .*\n/gm
/** Matches the remote address and port of a socket that a program still holds, even if it is half closed. */
const OPEN = /^ *\d+: \S+ (\w+):(\w+) \w\w(?: +\S+){5} +[1-9]/gm
const TABLES = ['/proc/net/tcp', '/proc/net/tcp6']
const UDP_TABLES = ['/proc/net/udp', '/proc/net/udp6']
const CONNECTED = /^ *\d+: \S+ \S+ (?!0A)\w\w /m

export const ownAddresses = (): readonly string[] =>
  Object.values(networkInterfaces()).flatMap(all => all ?? []).map(({ address }) => canonicalAddress(address))

export function listeningSockets (protocol: Protocol = 'tcp'): readonly ListeningSocket[] {
  const lines = protocol === 'udp'
    ? UDP_TABLES.filter(existsSync).flatMap(path => [...readFileSync(path, 'latin1').matchAll(BOUND)])
    : TABLES.filter(existsSync).flatMap(path => [...readHead(path).matchAll(LISTENING)])
  const ours = new Set(nginxProcesses().flatMap(openFiles))
  return lines.map(([, host = '', port = '', inode = '']) =>
    ({ host: decodeAddress(host), port: Number.parseInt(port, 16), inode, isOurs: ours.has(`socket:[${inode}]`) }))
}

/** How many connections the programs of this node have to each endpoint. nginx tells that only for HTTP. */
export async function countConnections (endpoints: readonly Endpoint[]): Promise<readonly number[]> {
  if (endpoints.length === 0) return []
  const tables = await Promise.all(TABLES.filter(existsSync).map(async path => await readFile(path, 'latin1')))
  const ports = new Set(endpoints.map(({ port }) => port))
  const counts = new Map<string, number>()
  for (const table of tables) for (const [, host = '', hex = ''] of table.matchAll(OPEN)) {
    const port = Number.parseInt(hex, 16)
    if (!ports.has(port)) continue
    const key = `${decodeAddress(host)} ${port}`
    counts.set(key, (counts.get(key) ?? 0) + 1)
  }
  return endpoints.map(({ host, port }) => counts.get(`${canonicalAddress(host)} ${port}`) ?? 0)
}

/**
 * Read a table only up to its first connection. Listeners come first, and a hundred thousand connections may follow.
 */
function readHead (path: string): string {
  const file = openSync(path, 'r')
  const buffer = Buffer.alloc(4_096)
  let text = ''
  try {
    while (!CONNECTED.test(text)) {
      const length = readSync(file, buffer)
      if (length === 0) break
      text += buffer.toString('latin1', 0, length)
    }
    return text
  } finally { closeSync(file) }
}

/** The kernel prints an address as words of 32 bits, in the byte order of the machine. */
function decodeAddress (hex: string): string {
  const bytes = Buffer.from(hex, 'hex')
  if (endianness() === 'LE') bytes.swap32()
  return bytes.length === 4 ? bytes.join('.') : canonicalAddress(bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:'))
}

/** The pid of the master process. If the pid file is stale, those of a starting master and of orphaned workers. */
function nginxProcesses (): readonly number[] {
  const master = attempt(() => Number(readFileSync(FILES.pid, 'utf8')), 0)
  return isOurNginx(master) ? [master] : processIds().filter(isOurNginx)
}

function isOurNginx (pid: number): boolean {
  const [title = ''] = commandLineOf(pid)
  return (title === NGINX || title.startsWith('nginx: ')) && linkAt(`/proc/${pid}/cwd`) === process.cwd()
}

const openFiles = (pid: number): readonly string[] =>
  attempt(() => readdirSync(`/proc/${pid}/fd`), []).map(number => linkAt(`/proc/${pid}/fd/${number}`))

const linkAt = (path: string): string => attempt(() => readlinkSync(path), '')

/** Read from /proc with a fallback, because a process may end at any time, or belong to another account. */
function attempt<Value> (read: () => Value, otherwise: Value): Value {
  try {
    return read()
  } catch { return otherwise }
}
