/**
 * File names are bytes, and need not be UTF-8. In a string, each byte above 127 of such a name is a lone surrogate, as
 * in PEP 383. In an exact archive, every byte but printable ASCII is written as `%XX`. Pure.
 */
import { isUtf8 } from 'node:buffer'

const SURROGATES = 0xdc00
/** An escape can hide neither a slash, nor a dot, nor NUL. So a path means the same before and after decoding. */
const MALFORMED = /[^ -~]|%(?!25|7F|0[1-9A-F]|[189A-F][0-9A-F])/

function nameFrom(latin1: string): string {
  const bytes = Buffer.from(latin1, 'latin1')
  if (isUtf8(bytes)) return bytes.toString()
  return latin1.replace(/[\x80-\xFF]/g, byte => String.fromCharCode(SURROGATES + byte.charCodeAt(0)))
}

/** @param latin1 - a name or path that the file system has returned in this encoding, which keeps every byte */
export const pathFrom = (latin1: string): string => latin1.split('/').map(nameFrom).join('/')

/** A path as the functions of `node:fs` need it. */
export function onDisk(path: string): string | Buffer {
  if (path.isWellFormed()) return path
  return Buffer.concat(
    path
      .split(/([\uDC80-\uDCFF])/u)
      .map((part, index) => (index % 2 === 0 ? Buffer.from(part) : Buffer.of(part.charCodeAt(0) - SURROGATES)))
  )
}

export const escapePath = (path: string): string =>
  Buffer.from(onDisk(path))
    .toString('latin1')
    .replace(/[^ -~]|%/g, byte => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`)

/** @throws for a text that `escapePath` cannot have made */
export function unescapePath(text: string): string {
  if (MALFORMED.test(text)) throw new Error(`the archive has the malformed name ${JSON.stringify(text.slice(0, 200))}`)
  return pathFrom(text.replace(/%(..)/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 16))))
}
