/** Fields of definitions and events in words, for entries whose writer did not say what it did. Pure. */
import { isDeepStrictEqual } from 'node:util'

export type Fields = Readonly<Record<string, unknown>>

const FIELDS_MAX = 5
const WORD_MAX = 40
const TEXT_MAX = 300
/** Larger numbers are times in milliseconds, which nobody can read. */
const TIME_MIN = 1e12
/** Viewers can read these in the log too, but sentences get pasted into chats and tickets. */
const PRIVATE = /secret|password|token|hash|key|proof|credential|auth|env/i

/** @returns null for what would be no help in a sentence, such as a hash or a table */
function valueText (name: string, value: unknown): string | null {
  if (PRIVATE.test(name)) return null
  if (typeof value === 'number') return value < TIME_MIN ? String(value) : null
  if (typeof value === 'boolean') return String(value)
  const isPlain = (text: unknown): boolean =>
    typeof text === 'string' && text.split(' ').every(word => word.length <= WORD_MAX && !/:.*@/.test(word))
  const texts = Array.isArray(value) ? value : [value]
  const text = texts.join(', ')
  if (!texts.every(isPlain) || text.length > TEXT_MAX) return null
  return /^[^\s,]+$/.test(text) ? text : JSON.stringify(text)
}

function listText (items: readonly string[]): string {
  const more = items.length - FIELDS_MAX
  return [...items.slice(0, FIELDS_MAX), ...more > 0 ? [`${more} more`] : []].join(', ')
}

/** Such as `quota from 1GB to 2GB, keys`. */
export function differences (before: Fields, after: Fields): string {
  const names = [...new Set([...Object.keys(after), ...Object.keys(before)])]
  return listText(names.filter(name => !isDeepStrictEqual(before[name], after[name])).map(name => {
    const [was, is] = [valueText(name, before[name]), valueText(name, after[name])]
    const shown = name.slice(0, WORD_MAX).toWellFormed()
    if (after[name] === undefined) return `no ${shown}`
    if (is === null) return shown
    return was === null || was === '""' || was.length > WORD_MAX ? `${shown} to ${is}` : `${shown} from ${was} to ${is}`
  }))
}

/** Such as `pool web, machines 5`. */
export const fieldsText = (payload: unknown): string => typeof payload !== 'object' || payload === null
  ? valueText('', payload) ?? ''
  : listText(Object.entries(payload).flatMap(([name, value]) => {
    const text = valueText(name, value)
    return text === null || name.length > WORD_MAX ? [] : `${name} ${text}`
  }))
