/**
 * The WireGuard device of this node, through which the VXLANs of encrypted networks go.
 *
 * Inside, nodes have link-local IPv6 addresses. Linux sends a VXLAN with such an address only through its device, takes
 * its packets only from there, and deletes it with that device. So no failure leads to clear text, whatever the
 * firewall does. The private key is only in the device: a new device has a new one.
 */
import { createHash } from 'node:crypto'
import { readlinkSync } from 'node:fs'
import { commandLineOf, findProgram, type ProgramError, processIds, run } from '@hivemind/system'
import { changeLinks, enableIpv6, type Links } from './links.ts'
import { tunnelDevice } from './names.ts'

/** The UDP port between hypervisors. */
export const WIREGUARD_PORT = 7_457
/** IPv4, UDP and WireGuard headers. */
export const WIREGUARD_HEADER = 60
const IPV6_MTU_MIN = 1_280
const COMMAND_MS = 10_000
const NO_KEY = '(none)'

/** This node's end. `address` is inside of the tunnel. */
export interface Tunnel {
  readonly device: string
  readonly publicKey: string
  readonly address: string
  readonly mtu: number
}

/** Another node. Its key is unknown while its role does not run. */
export interface TunnelPeer { readonly host: string, readonly publicKey: string | undefined }

/**
 * A node's address is derived from its key, so it needs no assignment. No group has a leading zero, which the kernel
 * would omit.
 */
function addressOf (publicKey: string): string {
  const hash = createHash('sha256').update(publicKey).digest()
  return `fe80::${[0, 2, 4, 6].map(at => (hash.readUInt16BE(at) | 0x1000).toString(16)).join(':')}`
}

const wg = async (...given: readonly string[]): Promise<string> =>
  (await run('wg', given, { timeoutMs: COMMAND_MS })).stdout.trim()

/**
 * Make what is missing of the tunnel.
 *
 * @param underlayMtu - of the network of the nodes
 * @throws an error that names the remedy
 */
export async function openTunnel (cluster: string, underlayMtu: number, links: Links): Promise<Tunnel> {
  if (findProgram('wg') === undefined) throw new Error('this node lacks the program wg: apt install wireguard-tools')
  const device = tunnelDevice(cluster, readlinkSync('/proc/self/ns/net'))
  const link = links.get(device)
  if (link === undefined) await createDevice(device)
  const publicKey = await ensureKey(device)
  const tunnel = {
    device, publicKey, address: addressOf(publicKey), mtu: Math.max(IPV6_MTU_MIN, underlayMtu - WIREGUARD_HEADER)
  }
  const hasAddress = link?.addr_info.some(({ local }) => local === tunnel.address) === true
  if (hasAddress && link?.mtu === tunnel.mtu && link.flags.includes('UP')) return tunnel
  await enableIpv6(device)
  await changeLinks([
    `link set ${device} addrgenmode none`, `link set ${device} mtu ${tunnel.mtu} up`,
    `address replace ${tunnel.address}/64 dev ${device} nodad`
  ])
  return tunnel
}

/** wireguard-go goes into the background, and ends when its device is deleted. */
async function createDevice (device: string): Promise<void> {
  try {
    await changeLinks([`link add ${device} type wireguard`])
  } catch {
    if (findProgram('wireguard-go') === undefined)
      throw new Error('the kernel of this node has no WireGuard: modprobe wireguard, or apt install wireguard-go')
    // It gets its own session so that it outlives the role, and none of our variables, which could keep it in front.
    await run('setsid', ['--wait', 'wireguard-go', device], {
      timeoutMs: COMMAND_MS,
      env: { PATH: process.env['PATH'] }
    })
  }
}

/** The process behind a device; none if the kernel has WireGuard. */
export const tunnelProcesses = ({ device }: Tunnel): readonly number[] => processIds().filter(pid => {
  const [program = '', name] = commandLineOf(pid)
  return name === device && program.endsWith('wireguard-go')
})

async function ensureKey (device: string): Promise<string> {
  const present = await wg('show', device, 'public-key')
  if (present !== NO_KEY && present !== '') return present
  await run('sh', ['-c', 'wg genkey | wg set "$0" private-key /dev/stdin', device], { timeoutMs: COMMAND_MS })
  return await wg('show', device, 'public-key')
}

/**
 * Make exactly these nodes the peers. A node whose key is unknown keeps its last key, because its guests still run.
 *
 * @returns their addresses inside of the tunnel, by host
 */
export async function connectPeers (
  { device }: Tunnel, peers: readonly TunnelPeer[]
): Promise<ReadonlyMap<string, string>> {
  const rows = (await wg('show', device, 'endpoints')).split('\n').filter(line => line !== '')
  const present = new Map(rows.map(line => line.split('\t'))
    .map(([key = '', endpoint = '']) => [key, endpoint.split(':')[0]]))
  const keys = new Map(peers.flatMap(({ host, publicKey }) => {
    const key = publicKey ?? [...present].find(([, known]) => known === host)?.[0]
    return key === undefined ? [] : [[key, host] as const]
  }))
  const changes = [
    ...[...present.keys()].filter(key => !keys.has(key)).flatMap(key => ['peer', key, 'remove']),
    ...[...keys].filter(([key, host]) => present.get(key) !== host).flatMap(([key, host]) =>
      ['peer', key, 'endpoint', `${host}:${WIREGUARD_PORT}`, 'allowed-ips', `${addressOf(key)}/128`])
  ]
  const listens = await wg('show', device, 'listen-port') === String(WIREGUARD_PORT)
  if (!listens) await listen(device)
  if (changes.length > 0) await wg('set', device, ...changes)
  return new Map([...keys].map(([key, host]) => [host, addressOf(key)]))
}

async function listen (device: string): Promise<void> {
  await wg('set', device, 'listen-port', String(WIREGUARD_PORT)).catch(({ message }: ProgramError) => {
    throw new Error(`WireGuard cannot have the UDP port ${WIREGUARD_PORT}: ${message}`)
  })
}
