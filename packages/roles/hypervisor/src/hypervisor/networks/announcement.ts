/** Tells all bridges of a network, and all neighbours, where a guest is now: gratuitous ARP (RFC 5227 3). */
import { run } from '@hivemind/system'
import { numberOf } from '../../shared/subnet.ts'

/** A request whose sender and target are the same address, as an Ethernet frame in hexadecimal digits. */
export function announcement (address: string, mac: string): string {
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
export async function sendFrames (device: number, frames: readonly string[]): Promise<void> {
  await run('perl', ['-e', SEND, String(device), ...frames], { timeoutMs: 10_000 })
}
