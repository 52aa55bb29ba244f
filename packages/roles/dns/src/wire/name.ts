/**
 * Domain names in wire format: labels with their lengths, in a string with one character per byte.
 *
 * Labels may contain any byte, so names are never split at dots. A string is a cheap key for maps, and keeps every
 * byte, unlike the names of DNS packet libraries. Source: RFC 1035 2.3.4, 3.1, 4.1.4 and 5.1; RFC 4343 (case).
 */
import { HEADER_BYTES } from './constants.ts'

declare const unit: unique symbol
/** A name with its final zero byte. */
export type Name = string & { readonly [unit]: 'wire-name' }
/** A name in lower case, for comparison. */
export type NameKey = string & { readonly [unit]: 'name-key' }

export const ROOT = '\0' as Name
const NAME_BYTES_MAX = 255
const LABEL_BYTES_MAX = 63

const CAPITALS = /[A-Z]/

/** Only ASCII letters have a case (RFC 4343 2.1). Lengths of labels are below the codes of letters. */
export const keyOf = (name: Name): NameKey =>
  (CAPITALS.test(name) ? name.replace(/[A-Z]/g, letter => letter.toLowerCase()) : name) as string as NameKey

/** The name without its first label. The root has no parent. */
export const parentOf = <One extends Name | NameKey>(name: One): One => name.slice(1 + name.charCodeAt(0)) as One

/** Whether a name is equal to an apex or below it. */
export function isBelow(key: NameKey, apex: NameKey): boolean {
  for (let one = key; one.length >= apex.length; one = parentOf(one)) {
    if (one === apex) return true
    if (one.length === 1) return false
  }
  return false
}

export const joined = (labels: string, rest: Name): Name => (labels + rest) as Name
/** One label with its length. */
export const label = (bytes: string): string => String.fromCharCode(bytes.length) + bytes

/** A copy without parts. V8 keeps a joined string as a tree of its parts, which needs several times the memory. */
export const flat = <Text extends string>(text: Text): Text => Buffer.from(text, 'latin1').toString('latin1') as Text

/** Which limit a name exceeds that was joined from labels; null for none. RFC 1035 2.3.4. */
export function nameProblem(name: Name): string | null {
  for (let at = 0; name.charCodeAt(at) > 0; at += 1 + name.charCodeAt(at)) {
    const length = name.charCodeAt(at)
    if (length > LABEL_BYTES_MAX)
      return `"${name.slice(at + 1, at + 1 + length)}" has ${length} characters, at most ${LABEL_BYTES_MAX} are allowed`
  }
  if (name.length <= NAME_BYTES_MAX) return null
  return `${nameText(name)} has ${name.length} bytes, at most ${NAME_BYTES_MAX} are allowed`
}

/**
 * Parse a name such as `www.example.org`, with escapes such as `\.` and `\046`. It is absolute, with or without the
 * final dot.
 *
 * @returns null when it is invalid: an empty or too long label, more than 255 bytes, or an incomplete escape
 */
export function parseName(text: string): Name | null {
  if (text === '.' || text === '') return text === '.' ? ROOT : null
  let name = ''
  let part = ''
  const bytes = Buffer.from(text, 'utf8').toString('latin1')
  for (let at = 0; at < bytes.length; at++) {
    const one = bytes[at] as string
    if (one === '\\') {
      const [digits] = /^\d{3}/.exec(bytes.slice(at + 1)) ?? []
      if (digits !== undefined && Number(digits) > 255) return null
      if (at + 1 >= bytes.length) return null
      part += digits === undefined ? bytes[at + 1] : String.fromCharCode(Number(digits))
      at += digits === undefined ? 1 : 3
    } else if (one === '.') {
      if (part === '' || part.length > LABEL_BYTES_MAX) return null
      name += label(part)
      part = ''
    } else part += one
  }
  if (part.length > LABEL_BYTES_MAX) return null
  name += part === '' ? '\0' : `${label(part)}\0`
  return name.length > NAME_BYTES_MAX ? null : (name as Name)
}

export function labelsOf(name: Name | NameKey): readonly string[] {
  const labels: string[] = []
  for (let at = 0; name.charCodeAt(at) > 0;) {
    const length = name.charCodeAt(at)
    labels.push(name.slice(at + 1, at + 1 + length))
    at += 1 + length
  }
  return labels
}

/** A name as text, with its final dot. */
export function nameText(name: Name | NameKey): string {
  if (name.length <= 1) return '.'
  return labelsOf(name)
    .map(part => `${escaped(part)}.`)
    .join('')
}

const escaped = (part: string): string =>
  part.replace(/[^!#-'*+,\-/0-9:<-?A-Z[\]^-z{|}~]/g, one =>
    /["$().;@\\]/.test(one) ? `\\${one}` : `\\${String(one.charCodeAt(0)).padStart(3, '0')}`
  )

/**
 * Read a name from a message. Each compression pointer must go further back, so that a message cannot cause a loop.
 *
 * @returns the name and the offset after it; null when it is malformed
 */
export function readName(packet: Buffer, offset: number): { readonly name: Name; readonly next: number } | null {
  let name = ''
  let next = -1
  let lastPointer = offset
  for (let at = offset; ;) {
    const length = packet[at]
    if (length === undefined) return null
    if (length === 0) {
      if (name.length + 1 > NAME_BYTES_MAX) return null
      return { name: `${name}\0` as Name, next: next === -1 ? at + 1 : next }
    }
    if (length < 0x40) {
      if (at + 1 + length >= packet.length || name.length + 1 + length > NAME_BYTES_MAX) return null
      name += packet.toString('latin1', at, at + 1 + length)
      at += 1 + length
    } else {
      const low = packet[at + 1]
      if (length < 0xc0 || low === undefined) return null
      const to = ((length & 0x3f) << 8) | low
      if (to >= lastPointer || to < HEADER_BYTES) return null // The header contains no names.
      if (next === -1) next = at + 2
      lastPointer = to
      at = to
    }
  }
}
