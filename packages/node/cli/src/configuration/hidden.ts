/**
 * Keeps passwords out of exported files and plans, and puts them back when such a file is applied.
 *
 * Secrets are never exported, but somebody may have typed a password into a setting or a header. Nothing marks such a
 * value, so it is recognised by the name of its field or by the text around it. Pure.
 */
import { isSame, type Spec } from '@hivemind/command/configuration'

export const HIDDEN = '(hidden)'

type Value = Spec[string]

const PASSWORD = 'password|passwd|passphrase|pwd'
const WORDS = `${PASSWORD}|secret|token|credential|authorization|hash`
/** Matches the name of a confidential field, after that was converted to kebab-case. */
const FIELD = new RegExp(
  `(${WORDS}|(^|-)pass|(^|api|access|auth|encryption|license|master|private|secret|signing)-?key(-base)?)s?$`
)
/** Fields in which even a number is confidential. Other numbers, such as maxTokens, are counts. */
const NUMBER_FIELD = new RegExp(`(${PASSWORD}|(^|-)(pass|pin))$`)
const HEADER = `[\\w-]{0,40}(?:${WORDS}|key)[\\w-]{0,40}|(?:set-)?cookie(?=.*=)`
const OPTIONS = `-P|--[\\w-]{0,40}(?:${WORDS}|-key)s?`
/** Passwords inside a longer text. The first group of each pattern is the text before the password, which stays. */
const FORMS = [
  // An HTTP header, but neither "keycloak:443" nor "Access-Control-Allow-Credentials: true".
  new RegExp(`^((?:${HEADER}):\\s*)(?!(?:\\d{1,5}|\\*|true|false)$)\\S.*`, 'gis'),
  new RegExp(`(_header\\s+"?(?:${HEADER})"?\\s+)[^$\\s].*`, 'gis'),
  new RegExp(`((?:${WORDS}|key|(?:\\b|_)pass)s?=)(?:"[^"]*"|'[^']*'|[^\\s&;]+)`, 'gi'),
  // In a command for a shell, and in JSON.
  new RegExp(`(\\s(?:${OPTIONS})\\s+|\\b[Bb]earer\\s+(?!\\$))(?:"[^"]*"|'[^']*'|[^\\s"']+)`, 'g'),
  new RegExp(`((?:${WORDS}|key)"\\s*:\\s*")(?:[^"\\\\]|\\\\.)+`, 'gi'),
  /(:\/\/[^\s/:@]{0,256}:)[^\s/]+(?=@)/g,
  // The path of a webhook is its password.
  /(https:\/\/(?:hooks\.[\w.-]{1,253}|[\w.-]{1,253}\/(?:api\/)?(?:web)?hook(?:s|b2))\/)[^\s"']{16,}/gi,
  /()-----BEGIN [A-Z ]*PRIVATE KEY-----.*/gs
]
/** An option of a command line whose next word is a password. */
const OPTION = new RegExp(`^(${OPTIONS})$`)

const isObject = (value: unknown): value is Spec => typeof value === 'object' && value !== null && !Array.isArray(value)

function hideValue(value: Value, isSecret: boolean): Value {
  if (isObject(value)) return hide(value, isSecret)
  if (Array.isArray(value)) {
    // Hide the whole list: if a file dropped one of several hidden items, nobody could tell which.
    if (isSecret && value.length > 0) return HIDDEN
    return value.map((one, at) => hideValue(one, OPTION.test(String(value[at - 1]))))
  }
  if (typeof value !== 'string' || value === '') return value
  return isSecret ? HIDDEN : FORMS.reduce((text, form) => text.replace(form, `$1${HIDDEN}`), value)
}

/** Replace each password by `HIDDEN`. @param isSecret - whether every text in the object is confidential */
export const hide = (spec: Spec, isSecret = false): Spec =>
  Object.fromEntries(
    Object.entries(spec).map(([name, value]) => {
      const words = name.replace(/(?<=[a-z\d])(?=[A-Z])|[_.]/g, '-').toLowerCase()
      const isPin = typeof value === 'number' && NUMBER_FIELD.test(words)
      return [name, isPin ? HIDDEN : hideValue(value, isSecret || FIELD.test(words))]
    })
  )

/**
 * Replace each `HIDDEN` of a file by the value that the cluster has, even if items of a list were reordered.
 *
 * @throws {SyntaxError} when the cluster has no such value
 */
export const restore = (wanted: Spec, present: Spec): Spec => restoreValue(wanted, present, hide(present), []) as Spec

function restoreValue(wanted: Value, present: unknown, shown: unknown, path: readonly string[]): Value {
  if (!JSON.stringify(wanted).includes(HIDDEN)) return wanted
  if (isSame(wanted, shown)) return present as Value
  if (Array.isArray(wanted)) {
    const values = listOf(present)
    const all = listOf(shown)
    const left = [...listOf(shown)]
    return wanted.map((one, place) => {
      // A password in a command line belongs to the option before it.
      const found = left.findIndex(
        (other, at) =>
          other !== undefined && isSame(one, other) && (one !== HIDDEN || all[at - 1] === wanted[place - 1])
      )
      if (found < 0) return restoreValue(one, values[place], one === HIDDEN ? null : left[place], path)
      left[found] = undefined
      return values[found] as Value
    })
  }
  if (!isObject(wanted))
    throw new SyntaxError(
      `${path.join('.')}: this value was hidden by export and is not stored in the cluster; replace ${HIDDEN} with ` +
        'the real value'
    )
  return Object.fromEntries(
    Object.entries(wanted).map(([name, value]) => [
      name,
      restoreValue(value, fieldOf(present, name), fieldOf(shown, name), [...path, name])
    ])
  )
}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])
const fieldOf = (value: unknown, name: string): unknown => (isObject(value) ? value[name] : undefined)
