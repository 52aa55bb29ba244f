/** Random queries from a seed: all kinds that a server may get, most of them for names that it has. */
import { encodeQuery, type QueryOptions } from './dns-messages.ts'

/** A random number generator (mulberry32) that returns integers below a limit. */
export function randomSource(seed: number): (limit: number) => number {
  let state = seed >>> 0
  return limit => {
    state = (state + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) % limit
  }
}

const TYPES = ['A', 'AAAA', 'SRV', 'TXT', 'PTR', 'NS', 'SOA', 'CNAME', 'MX', 'HINFO', 'TYPE99', 'TYPE65']
const SIZES = [undefined, undefined, 0, 512, 700, 1_232, 4_096]

export interface RandomQuery {
  readonly text: string
  readonly packet: Buffer
}

/** @param names - absolute names that the server has */
export function randomQuery(below: (limit: number) => number, names: readonly string[], id: number): RandomQuery {
  const pick = <One>(list: readonly One[]): One => list[below(list.length)] as One
  const edns = pick(SIZES)
  const type = pick(TYPES)
  const name = cased(below, named(below, pick(names)))
  const version = edns !== undefined && below(40) === 0 ? 1 + below(3) : 0
  const other = below(60) === 0 ? { class: 3 } : {}
  const options: QueryOptions = { id, version, ...(edns === undefined ? {} : { edns }), ...other }
  const packet = encodeQuery(`${name} ${type}`, options)
  const text = `${name} ${type} ${JSON.stringify(options)}`
  if (below(25) > 0) return { text, packet }
  for (let changes = 1 + below(3); changes > 0; changes--) packet[4 + below(packet.length - 4)] = below(256)
  return { text: `${text} damaged: ${packet.toString('hex')}`, packet }
}

/** The name itself, or a sibling, child or parent. */
function named(below: (limit: number) => number, name: string): string {
  const labels = name.split('.')
  switch (below(8)) {
    case 0:
      return `x${below(100)}.${name}`
    case 1:
      return labels.slice(1 + below(2)).join('.') || '.'
    case 2:
      return `y${below(10)}.${labels.slice(1).join('.')}`
    case 3:
      return below(6) === 0 ? `other${below(10)}.example.` : name
    case 4:
      return below(4) === 0 ? `a\\000b.${name}` : name
    default:
      return name
  }
}

const cased = (below: (limit: number) => number, name: string): string =>
  name.replace(/[a-z]/g, letter => (below(3) === 0 ? letter.toUpperCase() : letter))
