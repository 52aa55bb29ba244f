/**
 * Addresses on the interfaces of this node, changed by ip(8).
 *
 * Addresses of the role have a lifetime of seconds. Others are never touched.
 */
import { networkInterfaces } from 'node:os'
import { containsRange, parseRange } from '@hivemind/contracts'
import { ipFamily } from '@hivemind/role'
import { type ProgramError, quoteOutput, run } from '@hivemind/system'
import * as z from 'zod'
import type { Address } from './address.ts'
import { announcement } from './announcement.ts'
import { COMMAND_MS, LIFETIME_S } from './decisions.ts'

/** Numbers of the system call setitimer(2): Perl's own timers take whole seconds. */
const SETITIMER: Readonly<Record<string, number>> = {
  x64: 38,
  arm64: 103,
  riscv64: 103,
  loong64: 103,
  ppc64: 104,
  s390x: 104
}

const TOO_LATE = 'too late\n'
/**
 * Runs a command, but never after a time: if this node is frozen and continues later, the kernel ends the process by
 * its timer before it does anything. The timer outlasts `exec`. The time is compared with the same clock as `bootMs`.
 */
const RUN_UNTIL = `
my $until = shift;
my $timer = pack 'l!4', 0, 0, 0, ${COMMAND_MS * 1_000};
syscall(${SETITIMER[process.arch] ?? 0}, 0, $timer, 0) == 0 or die "setitimer: $!\\n";
open my $uptime, '<', '/proc/uptime' or die "$!\\n";
my ($now) = split ' ', <$uptime>;
die '${TOO_LATE}' if $now + ${COMMAND_MS / 1_000} > $until;
exec @ARGV or die "$ARGV[0]: $!\\n"`

/** Sends an Ethernet frame: an AF_PACKET socket, and a struct sockaddr_ll. */
const SEND_FRAME = `
my ($index, $frame) = @ARGV;
socket my $packet, 17, 3, 0 or die "$!\\n";
send $packet, pack('H*', $frame), 0, pack('SnlSCCx8', 17, 0, $index, 0, 0, 6) or die "$!\\n"`

const interfaceList = z.array(
  z.looseObject({
    ifindex: z.int(),
    ifname: z.string(),
    address: z.string().default(''),
    addr_info: z.array(
      z.looseObject({
        local: z.string().default(''),
        prefixlen: z.int(),
        dynamic: z.boolean().default(false),
        valid_life_time: z.number()
      })
    )
  })
)
type Interface = z.output<typeof interfaceList>[number]

/** The interface that an address is put on, and its prefix length there. */
export interface Binding {
  readonly interface: string
  readonly index: number
  readonly mac: string
  readonly prefix: number
}

type Wanted = Pick<Address, 'ip' | 'prefix' | 'interface'>

/** Whether an address is on any interface that is up. */
export const isOnInterface = (ip: string): boolean =>
  Object.values(networkInterfaces()).some(addresses => addresses?.some(({ address }) => address === ip))

/** Why this node has no interface for an address; empty if it has one. */
export function interfaceProblem({ ip, prefix, interface: name }: Wanted): string {
  const all = networkInterfaces()
  if (name !== '') return all[name] === undefined ? `interface ${name} does not exist or is down` : ''
  const isInNetwork = Object.values(all).some(addresses =>
    addresses?.some(({ address, cidr }) => address !== ip && cidr !== null && contains(cidr, ip))
  )
  return isInNetwork ? '' : `no interface has an address in the network of ${ip}/${prefix}; choose one with --interface`
}

function contains(cidr: string, ip: string): boolean {
  const network = parseRange(cidr)
  return network?.family === ipFamily(ip) && network.prefix > 0 && containsRange(network, parseRange(ip))
}

async function listInterfaces(): Promise<readonly Interface[]> {
  const { stdout } = await run('ip', ['-json', 'address', 'show'])
  return interfaceList.parse(JSON.parse(stdout))
}

const isOurs = ({ dynamic, valid_life_time: seconds }: Interface['addr_info'][number]): boolean =>
  dynamic && seconds <= LIFETIME_S

/** Find the interface for an address. @throws when there is none, or something else has put the address there */
export async function bindingOf({ ip, prefix, interface: name }: Wanted): Promise<Binding> {
  const all = await listInterfaces()
  const other = all.find(({ addr_info: rows }) => rows.some(row => row.local === ip && !isOurs(row)))
  if (other !== undefined) throw new Error(`${ip} is already assigned to ${other.ifname}, and not by this role`)
  const hasNeighbour = ({ addr_info: rows }: Interface): boolean =>
    rows.some(row => row.local !== ip && !isOurs(row) && contains(`${row.local}/${row.prefixlen}`, ip))
  const found = all.find(one => (name === '' ? hasNeighbour(one) : one.ifname === name))
  if (found === undefined) throw new Error(interfaceProblem({ ip, prefix, interface: name }))
  const longest = ipFamily(ip) === 4 ? 32 : 128
  // If the interface is in that network already, use a host prefix. The address could otherwise become the primary one
  // of the network, and its removal would also remove the addresses that were added after it.
  return {
    interface: found.ifname,
    index: found.ifindex,
    mac: found.address,
    prefix: hasNeighbour(found) ? longest : prefix
  }
}

/** @returns false if it was too late. @throws when the command failed, with its output */
export async function runUntil(untilMs: number, command: readonly string[]): Promise<boolean> {
  try {
    await run('perl', ['-e', RUN_UNTIL, String(untilMs / 1_000), ...command])
    return true
  } catch (error) {
    const { signal, stderr = '', message } = error as Partial<ProgramError>
    if (signal === 'SIGALRM' || stderr.endsWith(TOO_LATE)) return false
    throw new Error(`${command.slice(0, 4).join(' ')}: ${quoteOutput(stderr) || message}`)
  }
}

/**
 * Add an address, or renew it.
 *
 * @param untilMs - it is not changed after that time
 * @returns false if it was too late
 */
export async function renewAddress(
  ip: string,
  { interface: name, prefix }: Binding,
  untilMs: number
): Promise<boolean> {
  const lifetime = ['valid_lft', String(LIFETIME_S), 'preferred_lft', String(LIFETIME_S)]
  const options = ipFamily(ip) === 4 ? [] : ['nodad']
  return await runUntil(untilMs, ['ip', 'address', 'replace', `${ip}/${prefix}`, 'dev', name, ...lifetime, ...options])
}

/** Tell all neighbours that an address is here. @param untilMs - nothing is sent after that time */
export async function announce(ip: string, { index, mac }: Binding, untilMs: number): Promise<void> {
  if (!/^([\da-f]{2}:){5}[\da-f]{2}$/.test(mac)) return // Not an Ethernet interface: it has no neighbours to tell.
  await runUntil(untilMs, ['perl', '-e', SEND_FRAME, String(index), announcement(ip, mac)])
}

/** Remove an address that this role has put on an interface. It may be gone already. */
export async function removeAddress(ip: string): Promise<void> {
  if (!isOnInterface(ip)) return
  for (const { ifname, addr_info: rows } of await listInterfaces()) {
    for (const row of rows.filter(row => row.local === ip && isOurs(row))) {
      await run('ip', ['address', 'delete', `${ip}/${row.prefixlen}`, 'dev', ifname]).catch((error: unknown) => {
        if (isOnInterface(ip)) throw error
      })
    }
  }
}
