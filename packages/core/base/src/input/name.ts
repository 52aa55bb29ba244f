/**
 * The forms of all names, and a parser that says how to write an invalid one.
 *
 * Pure. The log checks entries by these forms too, so all releases must have the same ones: replace a form with another
 * one instead of changing it.
 */

export interface NameForm {
  readonly pattern: RegExp
  readonly expected: string
}

export const NAMES = {
  /** Nodes, services and their tags, since DNS names are made from them (RFC 1035 2.3.1). */
  label: {
    pattern: /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/,
    expected: 'a DNS label: 1 to 63 lower-case letters, digits and dashes, no dash at either end'
  },
  cluster: {
    pattern: /^[a-z0-9][a-z0-9.-]{0,62}$/,
    expected: '1 to 63 lower-case letters, digits, dashes and dots'
  },
  /** Roles and their actions. */
  role: {
    pattern: /^[a-z][a-z0-9-]{0,62}$/,
    expected: '1 to 63 lower-case letters, digits and dashes, a letter first'
  },
  /** Kinds of resources, topics, templates, settings and cron jobs. */
  word: {
    pattern: /^[a-z][a-z0-9-]{0,31}$/,
    expected: '1 to 32 lower-case letters, digits and dashes, a letter first'
  },
  kindField: {
    pattern: /^[a-z][a-z0-9-]{0,31}(\.[A-Za-z_][\w-]{0,63})?$/,
    expected: 'a kind, or a kind and a field such as pool.image'
  },
  resource: {
    pattern: /^[A-Za-z0-9][A-Za-z0-9._-]{0,126}$/,
    expected: '1 to 127 letters, digits, dots, dashes and underscores, no sign first'
  },
  /** The name or ID of a member, a resource or a process. */
  reference: {
    pattern: /^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/,
    expected: '1 to 128 letters, digits, dots, dashes and underscores, no sign first'
  },
  /** Generated ids, and those of sessions. */
  identifier: {
    pattern: /^[A-Za-z0-9._-]{1,64}$/,
    expected: '1 to 64 letters, digits, dots, dashes and underscores'
  },
  queue: {
    pattern: /^[a-z][a-z0-9._-]{0,62}$/,
    expected: 'the name of a queue: up to 63 lower-case letters, digits and signs'
  },
  event: {
    pattern: /^[A-Za-z][A-Za-z0-9._/-]{0,127}$/,
    expected: 'the name of an event: up to 128 letters, digits, dots, dashes, underscores and slashes, a letter first'
  },
  /** The part of a key before its dash. */
  family: { pattern: /^[a-z][a-z0-9]{0,31}$/, expected: '1 to 32 lower-case letters and digits, a letter first' },
  /** `ip-10.0.0.5`, `mac-02:42:ac:11:00:02`, `port-a/8080`. */
  key: {
    pattern: /^[a-z][a-z0-9]{0,31}-[A-Za-z0-9._:@/+-]{1,190}$/,
    expected: 'a family of letters, a dash and a value, as ip-10.0.0.5'
  },
  /** `dns.records/1`. */
  capability: {
    pattern: /^[a-z][a-z0-9.-]{0,62}\/\d{1,4}$/,
    expected: 'a capability and its version, such as dns.records/1'
  },
  /** A fact on a feed: `disk` or `dns/www.example.org/a`. */
  fact: {
    pattern: /^[a-z0-9][a-z0-9./:_-]{0,319}$/,
    expected: '1 to 320 lower-case letters, digits and ./:_-, no sign first'
  },
  secret: {
    pattern: /^[a-z0-9][a-z0-9._-]{0,62}$/,
    expected: '1 to 63 lower-case letters, digits, dots, dashes and underscores, no sign first'
  },
  /** A user of the operating system. */
  account: {
    pattern: /^[A-Za-z_][A-Za-z0-9_.-]{0,31}$/,
    expected: 'the name of an account, up to 32 letters, digits and signs'
  }
} as const satisfies Readonly<Record<string, NameForm>>

/**
 * Parse a name. Where names have no capitals, those of the text become small letters.
 *
 * @throws {SyntaxError} whose message completes "it must be"
 */
export function parseName(kind: keyof typeof NAMES, text: string): string {
  const { pattern, expected } = NAMES[kind]
  const given = text.trim()
  const name = [given, given.toLowerCase()].find(one => pattern.test(one))
  if (name !== undefined) return name
  throw new SyntaxError(`${expected}; found "${given.length > 140 ? `${given.slice(0, 140)}...` : given}"`)
}

/** RFC 1035 2.3.4, as text without the final dot. */
const DOMAIN_BYTES_MAX = 253
const DOMAIN_LABEL = /^[a-z0-9_]([a-z0-9_/-]{0,61}[a-z0-9_])?$/

/**
 * Parse a domain name. Its first label may be `*`. Slashes are in the reverse zones of small networks (RFC 2317 4).
 *
 * @returns it in small letters, without the final dot
 * @throws {SyntaxError} whose message completes "it must be"
 */
export function parseDomainName(text: string): string {
  const name = text.trim().toLowerCase().replace(/\.$/, '')
  const labels = name.replace(/^\*\./, '').split('.')
  if (name.length <= DOMAIN_BYTES_MAX && labels.every(label => DOMAIN_LABEL.test(label))) return name
  const wrong = labels.find(label => !DOMAIN_LABEL.test(label))
  const reason = wrong === undefined ? `more than ${DOMAIN_BYTES_MAX} characters` : `the label "${wrong.slice(0, 80)}"`
  throw new SyntaxError(`a domain name, such as www.example.org; found "${text.trim().slice(0, 80)}" with ${reason}`)
}
