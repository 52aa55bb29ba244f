/**
 * Whether a number in a JSON text keeps its value.
 *
 * Pure. JavaScript reads every number as a double, which has 15 to 17 significant digits.
 */

const NUMBER = /^-?(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/
/** Every decimal with this many significant digits survives the conversion to a double and back. */
const DIGITS_SURE = 15
/** The most digits that `toPrecision` writes. */
const DIGITS_MAX = 100

/**
 * Whether a number is written again with the same value. A fraction may also have all the digits of its double, as
 * C's `%.20f` prints them.
 *
 * @returns null when the text is not a number
 */
export function isKeptNumber(text: string): boolean | null {
  const parts = NUMBER.exec(text)
  if (parts === null) return null
  const value = Number(text)
  if (Number.isSafeInteger(value) && parts[2] === undefined && parts[3] === undefined) return true
  if (!Number.isFinite(value)) return false
  const { digits, exponent } = significant(parts)
  if (digits === '') return true
  if (value === 0) return false
  if (digits.length <= DIGITS_SURE && Math.abs(exponent) < 290) return true
  const isSame = (written: string): boolean => {
    const other = significant(NUMBER.exec(written) ?? [])
    return other.digits === digits && other.exponent === exponent
  }
  if (isSame(String(value))) return true
  const isWhole = parts[2] === undefined && parts[3] === undefined
  return !isWhole && digits.length <= DIGITS_MAX && isSame(value.toPrecision(digits.length))
}

/** Digits without zeros at either end, and the power of ten of the first one. */
function significant([, whole = '0', fraction = '', power = '0']: readonly (string | undefined)[]) {
  const all = whole + fraction
  let from = 0
  let end = all.length
  while (all[from] === '0') from++
  while (end > from && all[end - 1] === '0') end--
  return { digits: all.slice(from, end), exponent: Number(power) + whole.length - from }
}
