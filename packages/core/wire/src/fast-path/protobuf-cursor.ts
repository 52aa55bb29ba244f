/**
 * Reads and writes protobuf fields one after another, without creating objects. Only for the files of this folder.
 *
 * It supports the common case. When it meets anything else the caller returns null, and generated code takes over.
 *
 * So a new field of a message works without a change in this folder, at the speed of generated code.
 */

/** Larger numbers are left to generated code. */
const SCALE_MAX = 2 ** 49

/** Each method returns a negative number when the bytes are not supported. */
export class Cursor {
  readonly bytes: Uint8Array
  readonly end: number
  at: number

  constructor(bytes: Uint8Array, at = 0, end = bytes.length) {
    this.bytes = bytes
    this.at = at
    this.end = end
  }

  /** @returns the tag of the next field; -1 at the end. Only tags of one byte are supported. */
  tag(): number {
    return this.at < this.end ? (this.bytes[this.at++] as number) : -1
  }

  /** @returns the next number; -1 when there is none, or one above 2^49 */
  varint(): number {
    let value = 0
    for (let scale = 1; this.at < this.end && scale < SCALE_MAX; scale *= 128) {
      const byte = this.bytes[this.at++] as number
      value += (byte & 127) * scale
      if (byte < 128) return value
    }
    return -1
  }

  /** Skip a field of bytes. @returns its start; `at` is its end. -1 when it is incomplete */
  bytesField(): number {
    const length = this.varint()
    const from = this.at
    if (length < 0 || from + length > this.end) return -1
    this.at = from + length
    return from
  }
}

export function varintLength(value: number): number {
  let bytes = 1
  for (let left = value; left >= 128; left = Math.floor(left / 128)) bytes++
  return bytes
}

/** @returns the next position */
export function writeVarint(bytes: Uint8Array, at: number, value: number): number {
  let left = value
  let next = at
  for (; left > 0x7fff_ffff; left = Math.floor(left / 128)) bytes[next++] = (left % 128) | 128
  for (; left >= 128; left >>>= 7) bytes[next++] = (left & 127) | 128
  bytes[next++] = left
  return next
}

/** Write a field, or nothing if it is 0. @returns the next position */
export function writeVarintField(bytes: Uint8Array, at: number, tag: number, value: number): number {
  if (value === 0) return at
  bytes[at] = tag
  return writeVarint(bytes, at + 1, value)
}

/** The last text of a field: actors, sessions and types are mostly the same as in the message before. */
export interface LastText {
  bytes: Uint8Array
  text: string
}

/** Longer texts are not remembered. */
const LAST_TEXT_BYTES_MAX = 256

export const noLastText = (): LastText => ({ bytes: new Uint8Array(0), text: '' })

/** @returns null when the text is not ASCII */
export function readAscii(bytes: Uint8Array, from: number, end: number, last: LastText | null): string | null {
  if (from === end) return ''
  if (last !== null && isSameText(last.bytes, bytes, from, end)) return last.text
  for (let at = from; at < end; at++) if ((bytes[at] as number) > 127) return null
  const text = bufferOver(bytes).toString('latin1', bytes.byteOffset + from, bytes.byteOffset + end)
  if (last !== null && end - from <= LAST_TEXT_BYTES_MAX) {
    last.bytes = bytes.slice(from, end)
    last.text = text
  }
  return text
}

function isSameText(expected: Uint8Array, bytes: Uint8Array, from: number, end: number): boolean {
  if (expected.length !== end - from) return false
  for (let at = 0; at < expected.length; at++) if (expected[at] !== bytes[from + at]) return false
  return true
}

let lastBuffer = Buffer.alloc(0)

/** The whole ArrayBuffer of some bytes as a Buffer. Consecutive calls mostly have the same one. */
export function bufferOver({ buffer }: Uint8Array): Buffer {
  const isSame = lastBuffer.buffer === buffer && lastBuffer.length === buffer.byteLength
  if (!isSame) lastBuffer = Buffer.from(buffer as ArrayBuffer)
  return lastBuffer
}
