/** Shows characters that would control a terminal, or change the order in which text is read, as escapes. */

/**
 * C0 and C1 controls and DEL (ECMA-48), separators of lines and paragraphs, and marks and embeddings of the
 * bidirectional algorithm (UAX #9, table 3).
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what it finds.
const CONTROLS = /[\u0000-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g
const SHORT: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }

/**
 * Escape them as in JSON, so that JSON text keeps its meaning.
 *
 * @param kept - those that stay as they are
 */
export const escapeControls = (text: string, kept = ''): string =>
  text.replace(CONTROLS, found =>
    kept.includes(found) ? found : (SHORT[found] ?? `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`)
  )
