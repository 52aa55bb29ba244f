/** The ports on which the programs of this node listen, from the tables of proc_net(5). */
import { existsSync, readFileSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { type NodePort, type NodePorts, portText, reservedProblem } from '../../shared/exposure.ts'
import { isManagedDevice } from './names.ts'

/** The state of a TCP socket that listens, and of a UDP socket without a peer. */
const LISTENING = { tcp: '0A', udp: '07' } as const
/** The start of an IPv4 address in an IPv6 socket. */
const MAPPED = '0000000000000000FFFF0000'

/** The listening sockets that other machines can reach over IPv4. The table's addresses are little-endian. */
export function parseSockets(table: string, protocol: NodePort['protocol']): readonly NodePort[] {
  return table.split('\n').flatMap(line => {
    const [, host = '', number = '', state] = /^ *\d+: ([0-9A-F]+):([0-9A-F]{4}) \S+ (\w\w) /.exec(line) ?? []
    const port = Number.parseInt(number, 16)
    if (state !== LISTENING[protocol] || port === 0) return []
    if (/^0+$/.test(host.replace(MAPPED, ''))) return [{ port, protocol }]
    const bytes = Buffer.from(host.replace(MAPPED, ''), 'hex').reverse()
    return bytes.length !== 4 || bytes[0] === 127 ? [] : [{ address: bytes.join('.'), port, protocol }]
  })
}

export function readNodePorts(permitted: readonly number[]): NodePorts {
  const sockets = (['tcp', 'udp'] as const).flatMap(protocol =>
    [`/proc/net/${protocol}`, `/proc/net/${protocol}6`]
      .filter(existsSync)
      .flatMap(file => parseSockets(readFileSync(file, 'utf8'), protocol))
  )
  const addresses = Object.entries(networkInterfaces())
    .filter(([name]) => !isManagedDevice(name))
    .flatMap(([, rows = []]) => rows.filter(({ family }) => family === 'IPv4').map(({ address }) => address))
  const taken = [...new Map(sockets.map(one => [portText(one), one])).values()]
  return { taken: taken.sort((one, other) => one.port - other.port), permitted: [...permitted], addresses }
}

/** The offer names only this many ports, because a fact has 8 KiB. The node itself checks all of them. */
const OFFERED_MAX = 32
/** Most sockets from this port on belong to clients, which come and go. */
const FIRST_EPHEMERAL_PORT = 32_768

/** What `placement` learns: only the ports that a guest could get otherwise. */
export function offeredPorts({ taken, permitted, addresses }: NodePorts): NodePorts {
  const lasting = taken.filter(({ port, protocol }) => protocol === 'tcp' || port < FIRST_EPHEMERAL_PORT)
  const contested = lasting.filter(one => reservedProblem(one, permitted) === null)
  return { taken: contested.slice(0, OFFERED_MAX), permitted, addresses: addresses.slice(0, 16) }
}
