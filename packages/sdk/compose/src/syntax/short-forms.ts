/**
 * Parses the values that Compose writes as one string: ports, mounts, durations and sizes. Durations and
 * sizes are spelled differently from those in the options of hivemind. Pure.
 */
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

/**
 * Parse an entry of `ports`: `[[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]`, where the ports may be ranges.
 *
 * @throws {SyntaxError}
 */
export function parsePorts(text: string): readonly Port[] {
  const [ports = '', protocol = 'tcp', ...more] = text.split('/')
  const parts = ports.split(':')
  const [target = '', published = ''] = [parts.pop(), parts.pop()]
  const address = parts.join(':').replace(/^\[(.*)\]$/, '$1')
  if (more.length > 0) throw new SyntaxError('expected ports such as 8080:80 or 8080:80/tcp')
  return pairPorts({ address, published, target, protocol })
}

/**
 * A range of published ports for one target lets Docker choose; we take the first.
 *
 * @throws {SyntaxError}
 */
export function pairPorts(texts: Readonly<Record<keyof Port, string>>): readonly Port[] {
  const { address, published, target } = texts
  const protocol = texts.protocol.toLowerCase()
  if (address !== '' && ipFamily(address) === 0) throw new SyntaxError('expected an IP address before the ports')
  if (!['tcp', 'udp', 'sctp'].includes(protocol)) throw new SyntaxError('expected the protocol tcp or udp')
  const inside = parseRange(target)
  const outside = published === '' || published === '0' ? undefined : parseRange(published)
  if (outside !== undefined && inside.length > 1 && outside.length !== inside.length)
    throw new SyntaxError('expected two ranges of the same length')
  if (inside.length > RANGE_MAX) {
    throw new SyntaxError(
      `a range has ${inside.length} ports; expected at most ${RANGE_MAX}, since each port becomes a route. ` +
        'Shorten it, or write "network_mode: host" instead of "ports", which needs an admin'
    )
  }
  return Array.from({ length: inside.length }, (_, index) => ({
    address,
    published: outside && outside.first + index,
    target: inside.first + index,
    protocol
  }))
}

function parseRange(text: string): { readonly first: number; readonly length: number } {
  const [, from, to = from] = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(text) ?? []
  const first = Number(from)
  const last = Number(to)
  if (first >= 1 && first <= last && last <= 65_535) return { first, length: last - first + 1 }
  throw new SyntaxError(
    `"${text.slice(0, 40)}" is not a port; expected a number from 1 to 65535, or a range such as 80-89`
  )
}

export interface Mount {
  readonly type: 'bind' | 'volume'
  /** Empty for a volume without a name. */
  readonly source: string
  readonly target: string
  readonly readOnly: boolean
  /** The options besides `ro` and `rw`. */
  readonly options: readonly string[]
}

/**
 * Parse an entry of `volumes`: `[SOURCE:]TARGET[:OPTIONS]`.
 *
 * @throws {SyntaxError}
 */
export function parseMount(text: string): Mount {
  if (/^[A-Za-z]:(\\|\/.*:\/)|^\\\\/.test(text))
    throw new SyntaxError('this is a Windows path; expected a path in the project, such as ./data')
  const parts = text.split(':')
  if (parts.length > 3 || parts.includes(''))
    throw new SyntaxError('expected SOURCE:PATH or SOURCE:PATH:ro, such as data:/srv, with no empty part')
  const [source = '', target = '', list] = parts.length === 1 ? ['', text] : parts
  const options = list?.split(',') ?? []
  return {
    type: /^[./~]/.test(source) ? 'bind' : 'volume',
    source,
    target,
    readOnly: options.includes('ro'),
    options: options.filter(option => option !== 'ro' && option !== 'rw')
  }
}

const SECONDS: Readonly<Record<string, number>> = {
  ns: 1e-9,
  us: 1e-6,
  µs: 1e-6,
  ms: 1e-3,
  s: 1,
  m: 60,
  h: 3_600,
  d: 86_400,
  w: 604_800
}
/** The micro sign is escaped, because one character beyond ASCII in the bundle slows the start of every command. */
const PART = /(\d+(?:\.\d*)?|\.\d+)(ns|us|\u00b5s|ms|s|m|h|d|w)/gy
const LENGTH_MAX = 64

/**
 * Parse a duration such as `1m30s`.
 *
 * @throws {SyntaxError}
 */
export function parseSeconds(text: string): number {
  if (text === '0') return 0
  const parts = text.length > LENGTH_MAX ? [] : [...text.matchAll(PART)]
  if (text === '' || parts.map(([part]) => part).join('') !== text)
    throw new SyntaxError('expected a duration with a unit, such as 10s or 1m30s')
  const seconds = parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (SECONDS[unit] ?? 0), 0)
  return Math.round(seconds * 1e6) / 1e6
}

/**
 * Parse a size such as `1g`, rounded up to MiB. A number without a unit counts bytes.
 *
 * @throws {SyntaxError}
 */
export function parseMiB(text: string): number {
  const [, count, unit = ''] = /^(\d{1,20}(?:\.\d{1,20})?) ?(?:([kmgt])(?:i?b)?|b)?$/i.exec(text) ?? []
  if (count === undefined) throw new SyntaxError('expected a size such as 512m or 2g')
  return Math.ceil(Number(count) * 1_024 ** (['', 'k', 'm', 'g', 't'].indexOf(unit.toLowerCase()) - 2))
}
