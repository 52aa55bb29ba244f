/**
 * Frames that tell all neighbours where an address is now: gratuitous ARP (RFC 5227 3), and for IPv6 an unsolicited
 * neighbour advertisement (RFC 4861 7.2.6). Pure.
 */
import { ipFamily } from '@hivemind/role'

const BROADCAST = 'ffffffffffff'
/** Ethernet and IPv6 address of all nodes of a link. */
const ALL_NODES_MAC = '333300000001'
const ALL_NODES = 'ff020000000000000000000000000001'

/** @param mac - of the interface, such as `52:54:00:12:34:56`. @returns an Ethernet frame in hexadecimal digits */
export function announcement(ip: string, mac: string): string {
  const from = mac.replaceAll(':', '')
  return ipFamily(ip) === 4 ? arpFrame(ipv4Digits(ip), from) : neighbourFrame(ipv6Digits(ip), from)
}

/** A request whose sender and target are the same address. */
const arpFrame = (ip: string, mac: string): string =>
  `${BROADCAST}${mac}08060001080006040001${mac}${ip}${'0'.repeat(12)}${ip}`

function neighbourFrame(ip: string, mac: string): string {
  // Type 136, "override", and the option with the address of the interface.
  const message = (checksum: string): string => `8800${checksum}20000000${ip}0201${mac}`
  const length = message('0000').length / 2
  const checksum = onesComplementSum(`${ip}${ALL_NODES}${digits(length, 8)}0000003a${message('0000')}`)
  const header = `60000000${digits(length, 4)}3aff${ip}${ALL_NODES}`
  return `${ALL_NODES_MAC}${mac}86dd${header}${message(digits(checksum, 4))}`
}

const digits = (value: number, length: number): string => value.toString(16).padStart(length, '0')
const ipv4Digits = (ip: string): string =>
  ip
    .split('.')
    .map(part => digits(Number(part), 2))
    .join('')

function ipv6Digits(ip: string): string {
  const [, head = '', tail = ''] = /^(.*?)(?:::(.*))?$/.exec(new URL(`http://[${ip}]`).hostname.slice(1, -1)) ?? []
  const groups = (text: string): readonly string[] =>
    text === '' ? [] : text.split(':').map(group => group.padStart(4, '0'))
  const zeros = 8 - groups(head).length - groups(tail).length
  return [...groups(head), ...Array.from({ length: zeros }, () => '0000'), ...groups(tail)].join('')
}

/** Checksum of RFC 1071. */
function onesComplementSum(hex: string): number {
  let sum = 0
  for (let at = 0; at < hex.length; at += 4) sum += Number.parseInt(hex.slice(at, at + 4), 16)
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >>> 16)
  return ~sum & 0xffff
}
