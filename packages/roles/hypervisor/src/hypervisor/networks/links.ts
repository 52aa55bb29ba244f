/**
 * Reads and changes the network of this node with ip(8), bridge(8), nft(8) and sysctl files. It also announces where a
 * guest is, with gratuitous ARP (RFC 5227 3).
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { type ProgramError, quoteOutput, run as runProgram } from '@hivemind/system'
import * as z from 'zod'
import { numberOf } from '../../shared/subnet.ts'
import { routesOf } from './routes.ts'

const linkList = z.array(
  z.looseObject({
    ifindex: z.int(),
    ifname: z.string(),
    mtu: z.int(),
    address: z.string().optional(),
    master: z.string().optional(),
    flags: z.array(z.string()).default([]),
    ifalias: z.string().optional(),
    linkinfo: z
      .looseObject({
        info_kind: z.string().optional(),
        info_data: z
          .looseObject({
            id: z.int().optional(),
            local: z.string().optional(),
            local6: z.string().optional(),
            link: z.unknown().optional()
          })
          .optional()
      })
      .optional(),
    addr_info: z.array(z.looseObject({ local: z.string().default(''), prefixlen: z.int() })).default([])
  })
)
export type Link = z.output<typeof linkList>[number] & { readonly hasDefaultRoute?: boolean }
export type Links = ReadonlyMap<string, Link>

const COMMAND_MS = 10_000
const PACKAGES = { ip: 'iproute2', bridge: 'iproute2', nft: 'nftables' } as const
type Program = keyof typeof PACKAGES

/** Run a program with a text as its input. @throws an error that names the remedy */
async function run(program: Program, given: readonly string[], input = ''): Promise<string> {
  const { stdout } = await runProgram(program, given, { input, timeoutMs: COMMAND_MS }).catch((error: ProgramError) => {
    throw new Error(explain(program, error))
  })
  return stdout
}

function explain(program: Program, { code, stderr, message }: ProgramError): string {
  if (code === 'ENOENT')
    return `guest networks need the program ${program}; install it on this node: apt install ${PACKAGES[program]}`
  const text = quoteOutput(stderr) || message
  if (/not permitted|permission denied/i.test(text))
    return `guest networks need root; start the agent of this node as root, with CAP_NET_ADMIN (${program}: ${text})`
  if (/unknown device type|not supported/i.test(text))
    return `the kernel of this node lacks a module; try: modprobe -a bridge vxlan veth tun nf_tables (${program}: ${text})`
  return `${program}: ${text}`
}

export async function listLinks(): Promise<Links> {
  const links = linkList.parse(JSON.parse(await run('ip', ['-json', '-details', 'address', 'show'])))
  const outward = routesOf(process.pid)?.find(({ prefix }) => prefix === 0)?.device
  return new Map(links.map(link => [link.ifname, { ...link, hasDefaultRoute: link.ifname === outward }]))
}

/** Unlike `listLinks`, this starts no program. */
export async function listDeviceNames(): Promise<readonly string[]> {
  return (await readFile('/proc/net/dev', 'utf8')).match(/\S+(?=:)/g) ?? []
}

/** Run commands of ip(8) as one batch, which stops at the first failure. */
export async function changeLinks(commands: readonly string[]): Promise<void> {
  if (commands.length > 0) await run('ip', ['-batch', '-'], `${commands.join('\n')}\n`)
}

/** Each of our transactions first adds and deletes this table, which tells its events from those of other programs. */
export const SIGNATURE_TABLE = 'hivemind-signature'

/** Apply a script for nft(8): all of it, or nothing. */
export async function applyNftScript(script: readonly string[]): Promise<void> {
  const signed = [`add table ip ${SIGNATURE_TABLE}`, `delete table ip ${SIGNATURE_TABLE}`, ...script]
  await run('nft', ['-f', '-'], `${signed.join('\n')}\n`)
}

const counterList = z.object({
  nftables: z.array(z.object({ counter: z.object({ name: z.string(), packets: z.number() }).optional() }))
})

/** The packets of each named counter in a table of the family `ip`. */
export async function listCounters(table: string): Promise<ReadonlyMap<string, number>> {
  const { nftables } = counterList.parse(JSON.parse(await run('nft', ['--json', `list counters table ip ${table}`])))
  return new Map(nftables.flatMap(({ counter }) => (counter === undefined ? [] : [[counter.name, counter.packets]])))
}

/** The devices that have an IPv4 route without a gateway. */
export async function listRoutedDevices(): Promise<ReadonlySet<string>> {
  return new Set((await readFile('/proc/net/route', 'utf8')).match(/^\S+(?=\t\w+\t0{8}\t)/gm))
}

const chainList = z.object({
  nftables: z.array(z.object({ chain: z.object({ table: z.string(), name: z.string() }).optional() }))
})

/** The names of the chains in a table of the family `ip`; none if there is no such table. */
export async function listChains(table: string): Promise<readonly string[]> {
  const { nftables } = chainList.parse(JSON.parse(await run('nft', ['--json', 'list', 'chains', 'ip'])))
  return nftables.flatMap(({ chain }) => (chain?.table === table ? [chain.name] : []))
}

const forwardingList = z.array(z.object({ ifname: z.string().optional(), mac: z.string(), dst: z.string().optional() }))
const ANY_MAC = '00:00:00:00:00:00'

interface Flooding {
  readonly vxlan: string
  readonly hosts: ReadonlySet<string>
  /** The device that it goes through; empty for none. */
  readonly tunnel: string
}

/** Send broadcasts, and frames for unknown MACs, from each VXLAN to exactly its hosts. */
export async function setFlooding(wanted: readonly Flooding[]): Promise<void> {
  const rows = forwardingList.parse(JSON.parse(await run('bridge', ['-json', 'fdb', 'show'])))
  const byDevice = Map.groupBy(rows, ({ ifname }) => ifname)
  const commands = wanted.flatMap(one => planFlooding(one, byDevice.get(one.vxlan) ?? []))
  if (commands.length > 0) await run('bridge', ['-batch', '-'], `${commands.join('\n')}\n`)
}

function planFlooding({ vxlan, hosts, tunnel }: Flooding, rows: z.output<typeof forwardingList>): readonly string[] {
  const present = new Set(rows.flatMap(({ mac, dst }) => (mac === ANY_MAC && dst !== undefined ? [dst] : [])))
  const command = (verb: string, mac: string, host: string): string =>
    `fdb ${verb} ${mac} dev ${vxlan} dst ${host}${tunnel === '' ? '' : ` via ${tunnel}`}`
  return [
    ...[...hosts].filter(host => !present.has(host)).map(host => command('append', ANY_MAC, host)),
    // In a tunnel, a node with a new key has a new address, so what was learned about it is wrong as well.
    ...rows.flatMap(({ mac, dst }) =>
      dst === undefined || hosts.has(dst) || (mac !== ANY_MAC && tunnel === '') ? [] : [command('delete', mac, dst)]
    )
  ]
}

/** Map MACs to ports in the bridge's forwarding database. A `dynamic` entry ends when the MAC is seen elsewhere. */
export async function setFdbEntries(
  cards: ReadonlyArray<{ readonly mac: string; readonly port: string }>,
  until: 'static' | 'dynamic'
): Promise<void> {
  const commands = cards.map(({ mac, port }) => `fdb replace ${mac} dev ${port} master ${until}\n`)
  await run('bridge', ['-batch', '-'], commands.join(''))
}

/** Tell this node the MACs of its guests. A `stale` entry is used at once, and ages like one that was learned. */
export async function setNeighbours(
  cards: ReadonlyArray<{ readonly address: string; readonly mac: string; readonly bridge: string }>
): Promise<void> {
  await changeLinks(
    cards.map(({ address, mac, bridge }) => `neighbour replace ${address} lladdr ${mac} dev ${bridge} nud stale`)
  )
}

export const readIpv4Sysctl = async (name: string): Promise<number> =>
  Number(await readFile(`/proc/sys/net/ipv4/${name}`, 'utf8'))

/** Change a setting of the kernel, such as `ip_forward`. */
export const writeIpv4Sysctl = async (name: string, value: number): Promise<void> =>
  await writeFile(`/proc/sys/net/ipv4/${name}`, String(value))

/** These settings take no lock in the kernel, so they need no other thread. */
export function writeDeviceSysctls(
  device: string,
  values: Partial<Record<'arp_ignore' | 'arp_announce' | 'rp_filter', number>>
): void {
  for (const [name, value] of Object.entries(values))
    writeFileSync(`/proc/sys/net/ipv4/conf/${device}/${name}`, String(value))
}

/** The kernel may have no IPv6. */
export async function disableIpv6(device: string): Promise<void> {
  const path = `/proc/sys/net/ipv6/conf/${device}/disable_ipv6`
  try {
    if (readFileSync(path, 'utf8') !== '1\n') await writeFile(path, '1')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
  }
}

export async function enableIpv6(device: string): Promise<void> {
  await writeFile(`/proc/sys/net/ipv6/conf/${device}/disable_ipv6`, '0').catch((error: NodeJS.ErrnoException) => {
    throw error.code === 'ENOENT'
      ? new Error('encryption needs a kernel that was not started with ipv6.disable=1')
      : error
  })
}

/** An ARP request whose sender and target are the same address, as an Ethernet frame in hexadecimal digits. */
export function announcement(address: string, mac: string): string {
  const from = mac.toLowerCase().replaceAll(':', '')
  const ip = (numberOf(address) ?? 0).toString(16).padStart(8, '0')
  return `${'f'.repeat(12)}${from}08060001080006040001${from}${ip}${'0'.repeat(12)}${ip}`
}

/** Node has no raw sockets, and Perl is on every Debian: an AF_PACKET socket, and a struct sockaddr_ll. */
const SEND = `
my $index = shift;
socket my $packet, 17, 3, 0 or die "$!\\n";
for my $frame (@ARGV) { send $packet, pack('H*', $frame), 0, pack('SnlSCCx8', 17, 0, $index, 0, 0, 6) or die "$!\\n" }`

/** Send frames from a device, by its index. */
export async function sendFrames(device: number, frames: readonly string[]): Promise<void> {
  await runProgram('perl', ['-e', SEND, String(device), ...frames], { timeoutMs: 10_000 })
}
