/**
 * Recognises passwords, tokens and keys in settings, commands and headers. Nothing marks such a value, so it is
 * recognised by the name of its field or by the text around it.
 *
 * An export hides whatever may be a secret, because that costs little. A refusal stops the user, so `findSecrets` takes
 * the same candidates and drops the harmless ones. Every pattern takes linear time. Pure.
 */

const PASSWORD = 'password|passwd|passphrase|pwd'
const WORDS = `${PASSWORD}|secret|token|credential|authorization|hash|requirepass|masterauth|rediscli[_-]auth`
/** Matches the name of a confidential field, after that was converted to kebab-case. */
const FIELD = new RegExp(
  `(${WORDS}|(^|-)(pass|pw)|(^|api|access|auth|encryption|license|master|private|secret|signing)-?key(-base)?)s?$`
)
/** Fields in which even a number is confidential. Other numbers, such as maxTokens, are counts. */
const NUMBER_FIELD = new RegExp(`(${PASSWORD}|requirepass|(^|-)(pass|pin))$`)
const HEADER = `[\\w-]{0,40}(?:${WORDS}|key)[\\w-]{0,40}|(?:set-)?cookie(?=[^=]{0,256}=)`
const OPTIONS = `-P|--pass|--[\\w-]{0,40}(?:${WORDS}|-key|-pass)s?`
/** An option of a command line whose next word is a password. */
const OPTION = new RegExp(`^(${OPTIONS})$`)

interface Form {
  /** The first group is the text before the secret. */
  readonly pattern: RegExp
  /** The last word of that text says what the value is. Otherwise, the shape alone shows a secret. */
  readonly isNamed: boolean
}
const named = (source: string, flags: string): Form => ({ pattern: new RegExp(source, flags), isNamed: true })
const shaped = (pattern: RegExp): Form => ({ pattern, isNamed: false })

const WORD = `"[^"]{0,512}"|'[^']{0,512}'|[^\\s"']+`
/** The beginning of USER:PASSWORD, but not of a URL, of HOST:PORT or of a reference to a secret. */
const USER = '(?!secret:)[\\w.@-]{1,64}:(?!/|\\d{1,5}\\b)'
const USER_AND_PASSWORD = new RegExp(`^${USER}`)
/** The text from the name of a program up to one of its options. */
const optionOf = (program: string, option: string): string => `\\b(?:${program}) (?:[^\\s;&|]{1,80} ){0,8}?${option}`

/** Short options that take a password only in these programs. */
const PROGRAM_FORMS: readonly Form[] = [
  optionOf('(?:redis|valkey|keydb)-cli', '(?:-a|AUTH(?: default)?) '),
  optionOf('mongo(?:sh|dump|restore)?', '-p '),
  optionOf('sqlcmd', '-P '),
  optionOf('nats-server', '--auth '),
  optionOf('mc alias set', 'https?://[^\\s]{1,200} [^\\s]{1,80} '),
  optionOf('(?:mysql|mariadb)[a-z-]{0,8}', '-p'),
  optionOf('curl', `(?:-u|--user) ["']?[^\\s:]{1,80}:`)
].map(lead => shaped(new RegExp(`(${lead})(?:${WORD})`, 'g')))

/** Passwords inside a longer text. */
const FORMS: readonly Form[] = [
  // An HTTP header, but neither "keycloak:443" nor "Access-Control-Allow-Credentials: true".
  named(`^((?:${HEADER}):\\s*)(?!(?:\\d{1,5}|\\*|true|false)$)\\S.*`, 'gis'),
  named(`(_header\\s+"?(?:${HEADER})"?\\s+)[^$\\s].*`, 'gis'),
  named(`((?:${WORDS}|key|(?:\\b|_)pass)s?=)(?:"[^"]*"|'[^']*'|[^\\s&;]+)`, 'gi'),
  // In a command for a shell, and in JSON.
  named(`((?:^|\\s)(?:${OPTIONS})\\s+|\\b[Bb]earer\\s+(?!\\$))(?:"[^"]*"|'[^']*'|[^\\s"']+)`, 'g'),
  named(`((?:${WORDS}|key)"\\s*:\\s*")(?:[^"\\\\]|\\\\.)+`, 'gi'),
  ...PROGRAM_FORMS,
  // In YAML, and in the two ways in which user data sets the password of an account.
  named(`(\\n[ -]{0,40}[\\w-]{0,40}(?:${WORDS}|[_-]key): {1,40})(?![{[|>#])(?:${WORD})`, 'gi'),
  shaped(/(\nchpasswd:.{0,100}?list:[ |]{0,4}\n[ -]{1,20}[\w.-]{1,32}:)(?!R(?:ANDOM)?\b)\S+/gs),
  shaped(/(echo ["']?[\w.-]{1,32}:)[^\s"']{1,200}(?=["']? ?\| ?(?:sudo )?chpasswd)/g),
  shaped(/(:\/\/[^\s/:@]{0,256}:)[^\s/]+(?=@(?!sha256:))/g),
  // Few people escape a slash or a space in the password of a URL. What looks like a port begins none.
  shaped(/(:\/\/[\w.%+-]{0,256}:)(?!\d{1,5}\b|[${])[^@\n]{1,128}(?=@(?!sha256:)[\w[])/g),
  // The address of a database in Go, and USER:PASSWORD after a name such as --basic-auth.
  shaped(/((?<![\w.-])[\w.-]{1,64}:)[^\s@]{1,128}(?=@(?:tcp|unix)\()/g),
  shaped(new RegExp(`(auth[= ]["']?${USER})[^\\s"']+`, 'gi')),
  // In the configuration of Redis, and in a sentence.
  shaped(new RegExp(`((?<![\\w-])(?:requirepass|masterauth) )(?:${WORD})`, 'g')),
  shaped(/(\bpassword (?:is|to):? )(?=[^\s\d]{0,64}\d)\S+/gi),
  // Providers mark their tokens, so that scanners find them.
  shaped(/()\b(?:[rs]k_live_|gh[opsu]_|github_pat_|glpat-|xox[abp]-)[\w-]{16,}/g),
  // The path of a webhook is its password.
  shaped(/(https:\/\/(?:hooks\.[\w.-]{1,253}|[\w.-]{1,253}\/(?:api\/)?(?:web)?hook(?:s|b2))\/)[^\s"']{16,}/gi),
  shaped(/()-----BEGIN [A-Z ]{0,40}PRIVATE KEY-----.*/gs)
]

const NAME_CHARACTERS_MAX = 80
const kebabCase = (name: string): string =>
  name
    .slice(-NAME_CHARACTERS_MAX)
    .replace(/(?<=[a-z\d])(?=[A-Z])|[_.]/g, '-')
    .toLowerCase()

/** Whether a field of this name may hold a secret. This is the wide test, for hiding. */
export const mayBeSecretField = (name: string, value: unknown): boolean =>
  (typeof value === 'number' ? NUMBER_FIELD : FIELD).test(kebabCase(name))

/** Whether the word after this one in a command line may be a secret. */
export const mayBeSecretOption = (word: unknown): boolean => typeof word === 'string' && OPTION.test(word)

/** Replace whatever may be a secret inside a longer text. */
export const maskSecrets = (text: string, mask: string): string =>
  FORMS.reduce((rest, { pattern }) => rest.replace(pattern, (_all, before: string) => before + mask), text)

/** The reason for a change, as the log gets it. A secret is masked, because a refusal could delay a revocation. */
export const storedReason = (text: string): string =>
  text === '' || findSecrets(text).length === 0 ? text : maskSecrets(text, '(hidden)')

/** These names hold a secret as often as a field to sort by, so the value decides. */
const AMBIGUOUS_NAME = /^-*keys?$/
/** `PWD` is the working directory. The others are switches, and tokens that only identify something. */
const HARMLESS_NAME = new RegExp(
  [
    /hashs?$|^(old)?pwd$/,
    /(^|-)(no|ask|use|with|allow|require|public|max|min|proxy(?=-pass$))-[a-z]+$/,
    /(^|-)(page|next|continuation|idempotency|initial-cluster)-token$/
  ]
    .map(({ source }) => source)
    .join('|')
)

/** Whether a variable, field, header or option of this name holds a secret, such as `REDIS_PASSWORD` or `apiKey`. */
export function isSecretName(name: string): boolean {
  const words = kebabCase(name)
  return FIELD.test(words) && !AMBIGUOUS_NAME.test(words) && !HARMLESS_NAME.test(words)
}

/** In an object such as `credentials`, these fields describe the secret. */
const DESCRIPTIVE_NAME =
  /(^|-)(name|file|path|dir|env|type|kind|user|username|id|url|host|region|header|from|source|target|mode|ttl|hash)s?$/
const SWITCH =
  /^(true|false|yes|no|on|off|none|null|auto|required|optional|include|omit|same-origin|keep|drop|redact|simple|[01*-])$/i
const VARIABLE =
  /\${1,2}(?:\{[\w.]{1,200}(?::?\?[^{}]{0,200}|:?-)?\}|[A-Z_][A-Z\d_]*\b|[a-z_]+\b|\d\b)|\{\{[^{}]{1,200}\}\}/g
/** The output of a command, a placeholder, or the next option. */
const INDIRECT = /^(\$+\(|`|<[\w -]+>$|\(hidden\)$|--?[a-z][a-z-]*(=|$)|secret:[\w.-]+$)/
const PATH = /^(file:\/*|@)?(\.{1,2}|~|\/(etc|run|var|home|root|srv|opt|usr|mnt|tmp|dev|data|app|certs?|secrets?))\//
const KEY_FILE = /^[\w./-]{1,200}\.(pem|key|crt|pub|p12|json|txt|env|ini|conf|ya?ml)$|^id_(rsa|ecdsa|ed25519)$/
const HASH = /^(\$(2[abxy]|[156y]|apr1|argon2id?|scrypt)\$|sha(256|512):)/
const PUBLIC_KEY = /^((ssh|ecdsa|sk)-[\w@.-]{1,60} AAAA|-----BEGIN (PUBLIC|CERT))/

const looksRandom = (text: string): boolean => /^[\w+/=-]{20,}$/.test(text) && /\d/.test(text) && /[a-z]/i.test(text)

/** Whether a value in the place of a secret is not the secret itself. */
function isHarmless(written: string, isReference: IsReference): boolean {
  const text = written.trim().replace(/^["']|["']?;?$/g, '')
  if (isReference(text) || [SWITCH, INDIRECT, PATH, KEY_FILE, HASH, PUBLIC_KEY].some(one => one.test(text))) return true
  const rest = text.replace(/^(basic|bearer|token) /i, '').replaceAll(VARIABLE, '')
  return /^["';:\s\\]*$/.test(rest) || (rest.startsWith('/') && text.startsWith('$'))
}

/** Whether the name and the value together show a secret. */
function isSecretPair(name: string, value: string, isReference: IsReference): boolean {
  const words = kebabCase(name)
  if (/^\d{1,9}$/.test(value) && !NUMBER_FIELD.test(words)) return false
  if (words.endsWith('auth') && USER_AND_PASSWORD.test(value))
    return !isHarmless(value.replace(USER_AND_PASSWORD, ''), isReference)
  const isSecret = AMBIGUOUS_NAME.test(words) ? looksRandom(value) : isSecretName(name)
  return isSecret && !isHarmless(value, isReference)
}

/** @param before - the text that ends with the name of the value, and the punctuation after the name */
function isNamedSecret(before: string, value: string, isReference: IsReference): boolean {
  const name = before.match(/[\w.-]+/g)?.at(-1) ?? ''
  if (/cookie$/i.test(name)) return !isHarmless(value.slice(value.indexOf('=') + 1), isReference)
  if (!/^bearer$/i.test(name)) return isSecretPair(name, value, isReference)
  // A sentence may speak of bearer tokens.
  return (/authorization/i.test(before) || !/^[a-z]{1,15}[.,]?$/.test(value)) && !isHarmless(value, isReference)
}

function secretsInText(text: string, isReference: IsReference, forms = FORMS): string[] {
  if (isReference(text) || /^secret:[\w.-]+$/.test(text)) return []
  return forms.flatMap(({ pattern, isNamed }) => [
    ...text.matchAll(pattern).flatMap(({ 0: all, 1: lead = '', index }) => {
      const value = all.slice(lead.length)
      const end = index + lead.trimEnd().length
      const isSecret = isNamed
        ? isNamedSecret(text.slice(Math.max(0, end - NAME_CHARACTERS_MAX), end), value, isReference)
        : lead === '' || !isHarmless(value, isReference)
      return isSecret ? [value] : []
    })
  ])
}

/** Tells whether a text is the name of a stored secret. */
export type IsReference = (text: string) => boolean

/**
 * Find the values that look like secrets in a JSON value, a text or a list of arguments.
 *
 * @returns their paths, such as `smtp.password` or `command.2`. The path of `value` itself is the empty string.
 */
export const findSecrets = (value: unknown, isReference: IsReference = () => false): string[] => [
  ...secretsByPath(value, isReference).keys()
]

/** As `findSecrets`, but without the secrets that a stored value reveals already, wherever they are in it. */
export function findNewSecrets(value: unknown, stored: unknown): string[] {
  const known = new Set([...secretsByPath(stored).values()].flat())
  return [...secretsByPath(value)].flatMap(([path, secrets]) =>
    secrets.every(secret => known.has(secret)) ? [] : path
  )
}

/** As `findSecrets`, with the secrets at each path. */
export function secretsByPath(
  value: unknown,
  isReference: IsReference = () => false
): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, readonly string[]>()
  const add = (path: string, secrets: readonly string[]): unknown => secrets.length > 0 && found.set(path, secrets)
  /** @param name - the field or option that says what the value is */
  const visit = (one: unknown, path: string, name: string): void => {
    const below = (key: string | number): string => (path === '' ? `${key}` : `${path}.${key}`)
    if (typeof one === 'string') {
      add(path, isSecretPair(name, one, isReference) ? [one] : secretsInText(one, isReference))
    } else if (typeof one === 'number') {
      if (one > 1 && mayBeSecretField(name, one) && !HARMLESS_NAME.test(kebabCase(name))) add(path, [`${one}`])
    } else if (Array.isArray(one)) {
      const words = one.filter(word => typeof word === 'string' && !word.includes(' '))
      add(path, secretsInText(words.join(' '), isReference, PROGRAM_FORMS))
      for (const [at, item] of one.entries())
        visit(item, below(at), mayBeSecretOption(one[at - 1]) ? one[at - 1] : name)
    } else if (typeof one === 'object' && one !== null) {
      for (const [key, item] of Object.entries(one)) {
        const inherits = typeof item !== 'number' && isSecretName(name) && !DESCRIPTIVE_NAME.test(kebabCase(key))
        visit(item, below(key), inherits ? name : key)
      }
    }
  }
  visit(value, '', '')
  return found
}
