/** Numbers, times and commands as people read them. Pure. */
import { optionWords, shellLine } from '@hivemind/base/problems'

/** Stands for a value that is not known. */
export const UNKNOWN = '–'
type Measure = number | null | undefined

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 })
const precise = new Intl.NumberFormat('en', {
  maximumSignificantDigits: 3,
  maximumFractionDigits: 2,
  roundingPriority: 'lessPrecision'
})
const clock = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' })
const minute = new Intl.DateTimeFormat('en-GB', { timeStyle: 'short' })
const day = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium' })

export const numberText = (value: Measure): string =>
  value == null ? UNKNOWN : (Math.abs(value) >= 100 ? whole : precise).format(value)

export const countText = (count: number, noun: string): string =>
  `${numberText(count)} ${noun}${count === 1 ? '' : 's'}`

/** Formats a share so that a few errors among many requests do not appear as 0%. */
export const percentText = (share: Measure): string =>
  share == null ? UNKNOWN : share > 0 && share < 0.0001 ? '<0.01%' : `${numberText(share * 100)}%`

export const latencyText = (ms: Measure): string =>
  ms == null ? UNKNOWN : ms < 1_000 ? `${numberText(ms)} ms` : `${numberText(ms / 1_000)} s`

const SIZES = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']
export const MIB = 2 ** 20

export function bytesText(bytes: Measure): string {
  if (bytes == null) return UNKNOWN
  const power = Math.min(Math.floor(Math.log2(Math.max(1, bytes)) / 10), SIZES.length - 1)
  return `${numberText(bytes / 1_024 ** power)} ${SIZES[power]}`
}

/** The number in a text such as `1.5 GiB` or `12%`, to sort by; null if it has none. */
export function amountIn(text = ''): number | null {
  const [digits = '', unit = ''] = text.split(' ')
  const amount = Number.parseFloat(digits) * 1_024 ** Math.max(0, SIZES.indexOf(unit))
  return Number.isNaN(amount) ? null : amount
}

const SPANS = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min']
] as const

export function durationText(ms: number): string {
  const [size, unit] = SPANS.find(([size]) => ms >= size) ?? [1_000, 's']
  return `${Math.floor(ms / size)} ${unit}`
}

/** The clocks of a browser and a cluster differ a little, so all times near the present get the same text. */
export function ageText(time: number, now: number): string {
  if (Math.abs(now - time) < 10_000) return 'just now'
  return time < now ? `${durationText(now - time)} ago` : `in ${durationText(time - now)}`
}

export const quotaText = (used: string | undefined, quota: string): string =>
  quota === '' ? `${used ? `${used} used, ` : ''}no limit` : `${used ? `${used} of ` : ''}${quota}`

export const clockText = (time: number): string => clock.format(time)
export const minuteText = (time: number): string => minute.format(time)
export const dateText = (time: number): string => `${day.format(time)}, ${clock.format(time)}`

/** Where the cluster has forgotten the name of a removed node, its ID stands in. */
export const nodeText = (name: string): string => (/^12D3Koo\w{45}$/.test(name) ? `…${name.slice(-6)} (removed)` : name)

/** @param author - such as `person:ann@a` */
export const authorText = (author: string): string =>
  author.replace(/^(person|account):|@[^@]*$/g, '').replace(/^token:/, 'the token ')

/** @param commit - a hash, with `-dirty` if files had changed since */
export const commitText = (commit: string): string =>
  `${commit.slice(0, 7)}${commit.endsWith('-dirty') ? ' with uncommitted changes' : ''}`

export const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

/** @param words - those after `hivemind` */
export const commandText = (words: readonly string[]): string => shellLine(['hivemind', ...words])

/** The option goes before `--`, behind which it would be an operand. */
export function withReason(words: readonly string[], reason: string): readonly string[] {
  const end = words.includes('--') ? words.indexOf('--') : words.length
  return reason === '' ? words : words.toSpliced(end, 0, ...optionWords('--reason', reason))
}

export const tagTexts = (tags: Readonly<Record<string, string>> = {}): readonly string[] =>
  Object.entries(tags).map(([key, value]) => (value === '' ? key : `${key}=${value}`))
