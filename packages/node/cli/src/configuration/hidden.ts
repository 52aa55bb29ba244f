/**
 * Keeps passwords out of exported files and plans, and puts them back when such a file is applied.
 *
 * Secrets are never exported, but somebody may have typed a password into a setting or a header. Pure.
 */
import { maskSecrets, mayBeSecretField, mayBeSecretOption } from '@hivemind/base'
import { isSame, type Spec } from '@hivemind/command/configuration'

export const HIDDEN = '(hidden)'

type Value = Spec[string]

const isObject = (value: unknown): value is Spec => typeof value === 'object' && value !== null && !Array.isArray(value)

function hideValue(value: Value, isSecret: boolean): Value {
  if (isObject(value)) return hide(value, isSecret)
  if (Array.isArray(value)) {
    // Hide the whole list: if a file dropped one of several hidden items, nobody could tell which.
    if (isSecret && value.length > 0) return HIDDEN
    return value.map((one, at) => hideValue(one, mayBeSecretOption(value[at - 1])))
  }
  if (typeof value !== 'string' || value === '') return value
  return isSecret ? HIDDEN : maskSecrets(value, HIDDEN)
}

/** Replace each password by `HIDDEN`. @param isSecret - whether every text in the object is confidential */
export const hide = (spec: Spec, isSecret = false): Spec =>
  Object.fromEntries(
    Object.entries(spec).map(([name, value]) => {
      const isSecretField = mayBeSecretField(name, value)
      return [name, isSecretField && typeof value === 'number' ? HIDDEN : hideValue(value, isSecret || isSecretField)]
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
