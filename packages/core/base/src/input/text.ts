/** Decodes text from files, streams and requests: UTF-8, or UTF-16 with a byte order mark. Pure. */

export function encodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
}

/**
 * Decode a whole text, without its byte order mark.
 *
 * @throws {SyntaxError} for invalid bytes, and for a NUL, which shows binary data or UTF-16 without a mark
 */
export function decodeText(bytes: Uint8Array): string {
  try {
    const text = new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes)
    if (!text.includes('\0')) return text
  } catch {
    // Both cases get the same advice.
  }
  throw new SyntaxError('the text is not UTF-8; save it as UTF-8')
}

/** `line 3 column 14`, both from 1. */
export function lineAndColumn(text: string, at: number, firstLine = 1): string {
  let line = firstLine
  let start = 0
  for (let end = text.indexOf('\n'); end >= 0 && end < at; end = text.indexOf('\n', start)) {
    line++
    start = end + 1
  }
  return `line ${line} column ${at - start + 1}`
}
