/** The sockets of this machine, from the tables of proc_net(5). */
import { closeSync, existsSync, opendirSync, openSync, readFileSync, readlinkSync, readSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { SocketAddress } from 'node:net'
import { endianness } from 'node:os'
import type { Endpoint } from './connect-probes.ts'
import { processIds } from './processes.ts'

export interface Listener extends Endpoint {
  readonly inode: string
}
export type Protocol = 'tcp' | 'udp'

/** Address, port and inode of a line with the state LISTEN. */
const LISTENING = /^ *\d+: (\w+):(\w+) \S+ 0A(?: +\S+){5} +(\d+) .*\n/gm
/** The same for a socket of UDP without a peer. */
const BOUND = /^ *\d+: (\w+):(\w+) \S+ 07(?: +\S+){5} +(\d+) .*\n/gm
/** Matches the remote address and port of a socket that a program still holds, even if it is half closed. */
const OPEN = /^ *\d+: \S+ (\w+):(\w+) \w\w(?: +\S+){5} +[1-9]/gm
const TABLES = ['/proc/net/tcp', '/proc/net/tcp6']
const CONNECTED = /^ *\d+: \S+ \S+ (?!0A)\w\w /m

/** One spelling of each address, also of IPv4 in IPv6. */
export const canonicalAddress = (address: string): string =>
  address.includes(':')
    ? new SocketAddress({ address, family: 'ipv6' }).address.replace(/^::ffff:(?=\d+\.)/, '')
    : address

/**
 * @param pid - a process whose network namespace is meant
 * @param bytesMax - for TCP, as in `readHead`
 */
export function readListeners(
  protocol: Protocol,
  pid: number | 'self' = 'self',
  bytesMax: number = Infinity
): readonly Listener[] {
  const tables = [protocol, `${protocol}6`].map(name => `/proc/${pid}/net/${name}`).filter(existsSync)
  const lines =
    protocol === 'udp'
      ? tables.flatMap(path => [...readFileSync(path, 'latin1').matchAll(BOUND)])
      : tables.flatMap(path => [...readHead(path, bytesMax).matchAll(LISTENING)])
  return lines.map(([, host = '', port = '', inode = '']) => ({
    host: decodeAddress(host),
    port: Number.parseInt(port, 16),
    inode
  }))
}

/** What the first descriptors of a process lead to. The folder is read piece by piece, as it may have millions. */
export function openFilesOf(pid: number, countMax: number): readonly string[] {
  const folder = unlessGone(() => opendirSync(`/proc/${pid}/fd`))
  if (folder === undefined) return []
  const files: string[] = []
  while (files.length < countMax) {
    const name = unlessGone(() => folder.readSync()?.name)
    if (name === undefined) break
    files.push(unlessGone(() => readlinkSync(`${folder.path}/${name}`)) ?? '')
  }
  folder.closeSync()
  return files
}

/** A process may end, or close a file, at any time. */
export function unlessGone<Result>(read: () => Result): Result | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}

/** A server opens its listeners early, so they are among its first descriptors. */
const FIRST_FILES = 1_024

/** The programs that listen on a port, as `NAME (pid N)`. It reads the files of all processes, so call it rarely. */
export function programsAt(port: number, protocols: readonly Protocol[]): readonly string[] {
  const sockets = new Set(
    protocols
      .flatMap(protocol => readListeners(protocol))
      .filter(one => one.port === port)
      .map(({ inode }) => `socket:[${inode}]`)
  )
  return (sockets.size === 0 ? [] : processIds()).flatMap(pid => {
    try {
      const hasOne = openFilesOf(pid, FIRST_FILES).some(file => sockets.has(file))
      return hasOne ? `${readFileSync(`/proc/${pid}/comm`, 'utf8').trim()} (pid ${pid})` : []
    } catch {
      return []
    } // It has ended, or belongs to another account.
  })
}

/** How many connections the programs of this machine have to each endpoint. */
export async function countConnections(endpoints: readonly Endpoint[]): Promise<readonly number[]> {
  if (endpoints.length === 0) return []
  const tables = await Promise.all(TABLES.filter(existsSync).map(async path => await readFile(path, 'latin1')))
  const ports = new Set(endpoints.map(({ port }) => port))
  const counts = new Map<string, number>()
  for (const table of tables)
    for (const [, host = '', hex = ''] of table.matchAll(OPEN)) {
      const port = Number.parseInt(hex, 16)
      if (!ports.has(port)) continue
      const key = `${decodeAddress(host)} ${port}`
      counts.set(key, (counts.get(key) ?? 0) + 1)
    }
  return endpoints.map(({ host, port }) => counts.get(`${canonicalAddress(host)} ${port}`) ?? 0)
}

/**
 * Read a table only up to its first connection. Listeners come first, and a hundred thousand connections may follow.
 *
 * @throws if that part is longer than `bytesMax`
 */
export function readHead(path: string, bytesMax: number): string {
  const file = openSync(path, 'r')
  const buffer = Buffer.alloc(4_096)
  let text = ''
  try {
    while (text.length <= bytesMax) {
      const piece = buffer.toString('latin1', 0, readSync(file, buffer))
      text += piece
      if (piece === '' || CONNECTED.test(piece)) return text
    }
    throw new Error(`${path} has more than ${bytesMax} bytes`)
  } finally {
    closeSync(file)
  }
}

/** The kernel prints an address as words of 32 bits, in the byte order of the machine. */
function decodeAddress(hex: string): string {
  const bytes = Buffer.from(hex, 'hex')
  if (endianness() === 'LE') bytes.swap32()
  return bytes.length === 4 ? bytes.join('.') : canonicalAddress(bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:'))
}
