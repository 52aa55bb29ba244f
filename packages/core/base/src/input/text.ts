/**
 * Decodes text from files, streams and requests: UTF-8 or UTF-16, with or without a byte order mark.
 *
 * Pure. Bytes in any other encoding are an error that names their position. They are never replaced.
 */

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be'

/** The encoding by the byte order mark. Without one, a zero byte shows the order of an ASCII character in UTF-16. */
export function encodingOf([first, second]: Uint8Array): Encoding {
  if (first === undefined || second === undefined) return 'utf-8'
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le'
  return (first === 0xfe && second === 0xff) || (first === 0 && second !== 0) ? 'utf-16be' : 'utf-8'
}

/**
 * Decode a whole text, without its byte order mark.
 *
 * @param firstLine - number of its first line, when it is part of a text
 * @throws {SyntaxError} with the line, column and byte of the first character that is neither UTF-8 nor UTF-16
 */
export function decodeText(bytes: Uint8Array, firstLine = 1): string {
  const encoding = encodingOf(bytes)
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    throw new SyntaxError(encodingProblem(bytes, encoding, firstLine))
  }
}

function encodingProblem(bytes: Uint8Array, encoding: Encoding, firstLine: number): string {
  const before = textBeforeError(bytes, encoding)
  const at = encodedLength(before, encoding)
  const found = `0x${(bytes[at] ?? 0).toString(16).padStart(2, '0')}`
  return (
    `byte ${at + 1} is ${found}, which is not ${encoding === 'utf-8' ? 'UTF-8' : 'UTF-16'} ` +
    `(${lineAndColumn(before, before.length, firstLine)}); save the text as UTF-8`
  )
}

/** The valid characters at the start. The invalid block is found first, and then the invalid byte in it. */
function textBeforeError(bytes: Uint8Array, encoding: Encoding): string {
  let text = ''
  for (const step of [4_096, 1]) {
    const decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true })
    try {
      for (let at = encodedLength(text, encoding); at < bytes.length; at += step)
        text += decoder.decode(bytes.subarray(at, at + step), { stream: true })
    } catch {
      // The text has all that came before this step.
    }
  }
  return text
}

const encodedLength = (text: string, encoding: Encoding): number =>
  encoding === 'utf-8' ? new TextEncoder().encode(text).length : text.length * 2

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
