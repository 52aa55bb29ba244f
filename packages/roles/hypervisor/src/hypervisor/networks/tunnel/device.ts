/**
 * The WireGuard device of this node, through which the VXLANs of encrypted networks go.
 *
 * Inside, nodes have link-local IPv6 addresses. Linux sends a VXLAN with such an address only through its device, takes
 * its packets only from there, and deletes it with that device. So no failure leads to clear text, whatever the
 * firewall does. The private key is kept only in the device: a new device has a new one.
 */
import { readlinkSync } from 'node:fs'
import { commandLineOf, findProgram, ProgramError, processIds, run } from '@hivemind/system'
import { changeLinks, enableIpv6, type Links } from '../links.ts'
import { tunnelDevice } from '../names.ts'
import { addressOf, type DevicePeer, planPeers, type TunnelPeer, WIREGUARD_PORT } from './peers.ts'

/** IPv4, UDP and WireGuard headers. */
export const WIREGUARD_HEADER = 60
const IPV6_MTU_MIN = 1_280
const COMMAND_MS = 10_000
const NONE = '(none)'
/** WireGuard uses the keys of a handshake for at most this long. */
const SESSION_SECONDS = 180

/** This node's end. `address` is inside of the tunnel. */
export interface Tunnel {
  readonly device: string
  readonly publicKey: string
  readonly address: string
  readonly mtu: number
}

/** Another node's address inside of the tunnel, and the endpoint that the device had for it. */
export interface ConnectedPeer {
  readonly address: string
  readonly endpoint: string | undefined
}

const wg = async (...given: readonly string[]): Promise<string> =>
  (await run('wg', given, { timeoutMs: COMMAND_MS })).stdout.trim()

/**
 * Make what is missing of the tunnel.
 *
 * @param underlayMtu - of the network of the nodes
 * @throws an error that names the remedy
 */
export async function openTunnel(cluster: string, underlayMtu: number, links: Links): Promise<Tunnel> {
  if (findProgram('wg') === undefined) throw new Error('wg is not installed on this node: apt install wireguard-tools')
  const device = tunnelDevice(cluster, readlinkSync('/proc/self/ns/net'))
  if (!links.has(device)) await createDevice(device)
  const publicKey = await ensureKey(device)
  const tunnel = {
    device,
    publicKey,
    address: addressOf(publicKey),
    mtu: Math.max(IPV6_MTU_MIN, underlayMtu - WIREGUARD_HEADER)
  }
  if (isSetUp(tunnel, links)) return tunnel
  await enableIpv6(device)
  await changeLinks([
    `link set ${device} addrgenmode none`,
    `link set ${device} mtu ${tunnel.mtu} up`,
    `address replace ${tunnel.address}/64 dev ${device} nodad`
  ])
  return tunnel
}

export function isSetUp({ device, address, mtu }: Tunnel, links: Links): boolean {
  const link = links.get(device)
  return link?.mtu === mtu && link.flags.includes('UP') && link.addr_info.some(({ local }) => local === address)
}

/** wireguard-go goes into the background, and ends when its device is deleted. */
async function createDevice(device: string): Promise<void> {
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
export const tunnelProcesses = ({ device }: Tunnel): readonly number[] =>
  processIds().filter(pid => {
    const [program = '', name] = commandLineOf(pid)
    return name === device && program.endsWith('wireguard-go')
  })

async function ensureKey(device: string): Promise<string> {
  const present = await wg('show', device, 'public-key')
  if (present !== NONE && present !== '') return present
  await run('sh', ['-c', 'wg genkey | wg set "$0" private-key /dev/stdin', device], { timeoutMs: COMMAND_MS })
  return await wg('show', device, 'public-key')
}

/** The dump begins with the private key. An error must not quote it, because errors become problems that all read. */
async function readDump(device: string): Promise<readonly string[][]> {
  try {
    return (await wg('show', device, 'dump')).split('\n').map(line => line.split('\t'))
  } catch (error) {
    throw error instanceof ProgramError ? new ProgramError('wg', { ...error, stdout: '' }) : error
  }
}

/** A line of `wg show DEVICE dump` after the first. */
function readPeer(fields: readonly string[]): DevicePeer {
  const [publicKey = '', , endpoint, allowedIps = '', handshakeAt, , , keepalive] = fields
  return {
    publicKey,
    endpoint: endpoint === NONE ? undefined : endpoint,
    allowedIps: allowedIps.split(','),
    hasSession: Date.now() / 1_000 - Number(handshakeAt) < SESSION_SECONDS,
    keepaliveSeconds: Number(keepalive) || 0
  }
}

/** Make exactly these nodes the peers. @returns those that have a key, by their ids */
export async function connectPeers(
  { device }: Tunnel,
  peers: readonly TunnelPeer[],
  isBehindNat: boolean
): Promise<ReadonlyMap<string, ConnectedPeer>> {
  const [[, , port] = [], ...rows] = await readDump(device)
  const present = rows.map(readPeer)
  const { changes, keys } = planPeers(peers, present, isBehindNat)
  if (port !== String(WIREGUARD_PORT)) await listen(device)
  if (changes.length > 0) await wg('set', device, ...changes)
  const endpoints = new Map(present.map(({ publicKey, endpoint }) => [publicKey, endpoint]))
  return new Map([...keys].map(([node, key]) => [node, { address: addressOf(key), endpoint: endpoints.get(key) }]))
}

async function listen(device: string): Promise<void> {
  await wg('set', device, 'listen-port', String(WIREGUARD_PORT)).catch(({ message }: ProgramError) => {
    throw new Error(`WireGuard cannot use UDP port ${WIREGUARD_PORT}: ${message}`)
  })
}
