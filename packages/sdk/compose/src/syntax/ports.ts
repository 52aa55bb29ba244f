/** The short syntax of `ports`: `[[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]`, where ports may be ranges. Pure. */
import { ipFamily } from '@hivemind/base'

export interface Port {
  /** Empty for all. */
  readonly address: string
  /** Absent if Docker would choose one. */
  readonly published: number | undefined
  readonly target: number
  readonly protocol: string
}

const RANGE_MAX = 32

/** @throws {SyntaxError} */
export function parsePorts (text: string): readonly Port[] {
  const [ports = '', protocol = 'tcp', ...more] = text.split('/')
  const parts = ports.split(':')
  const [target = '', published = ''] = [parts.pop(), parts.pop()]
  const address = parts.join(':').replace(/^\[(.*)\]$/, '$1')
  if (more.length > 0) throw new SyntaxError('expected ports such as 8080:80 or 8080:80/tcp')
  return pairPorts({ address, published, target, protocol })
}

/** A range of published ports for one target lets Docker choose; we take the first. @throws {SyntaxError} */
export function pairPorts (texts: Readonly<Record<keyof Port, string>>): readonly Port[] {
  const { address, published, target } = texts
  const protocol = texts.protocol.toLowerCase()
  if (address !== '' && ipFamily(address) === 0) throw new SyntaxError('expected an IP address before the ports')
  if (!['tcp', 'udp', 'sctp'].includes(protocol)) throw new SyntaxError('expected the protocol tcp or udp')
  const inside = parseRange(target)
  const outside = published === '' || published === '0' ? undefined : parseRange(published)
  if (outside !== undefined && inside.length > 1 && outside.length !== inside.length)
    throw new SyntaxError('expected two ranges of the same length')
  if (inside.length > RANGE_MAX)
    throw new SyntaxError(`a range has ${inside.length} ports; expected at most ${RANGE_MAX}`)
  return Array.from({ length: inside.length }, (_, index) => ({
    address,
    published: outside && outside.first + index,
    target: inside.first + index,
    protocol
  }))
}

function parseRange (text: string): { readonly first: number, readonly length: number } {
  const [, from, to = from] = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(text) ?? []
  const [first, last] = [Number(from), Number(to)]
  if (first >= 1 && first <= last && last <= 65_535) return { first, length: last - first + 1 }
  throw new SyntaxError(`"${text.slice(0, 40)}" is no port; expected a number from 1 to 65535, or a range such as 80-89`)
}
