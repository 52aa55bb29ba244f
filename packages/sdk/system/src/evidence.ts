/** Makes the error of a program fit to be quoted in a problem, which alerts carry to mail and chat. */
import { escapeControls } from '@hivemind/base'

/** A cause has 400 characters, and needs some for its own words. */
const QUOTE_MAX = 240
const ELLIPSIS = '...'
const HIDDEN = '***'

/** A password may contain a `/` or an `@` that nobody has escaped, so all before the last `@` of the word goes. */
const URL_USER = /(:\/\/)\S*@/g
const SECRET_NAME = /(?:pass(?:word|wd|phrase)?|pwd|secret|token|key|credentials?|signature|sig|auth)["']?/
const VALUE = /(?:"(?:[^"\\]|\\.)*"?|'[^']*'?|[^\s&]+)/
/** After a colon comes mostly prose, as in `invalid key: too short`, so only JSON's form counts. */
const SECRET = new RegExp(`(${SECRET_NAME.source}(?: ?= ?|(?<=["']): ?))${VALUE.source}`, 'gi')
const AUTHORIZATION = /(authorization["']?: ?["']?(?:basic |bearer )?|\bbearer )[\w.~+/=-]{8,}/gi

/** The whole words that fit. A first word that is too long is cut. */
function firstWords(line: string, max: number): string {
  const end = line.lastIndexOf(' ', max)
  return line.slice(0, end > 0 ? end : max)
}

/**
 * The beginning of a text as one line of at most `max` characters. Control characters are escaped, and passwords in
 * URLs and values such as `token=VALUE` are hidden. The caller chooses the line, and leaves out requests and clients.
 */
export function quoteError(text: string, max = QUOTE_MAX): string {
  const readMax = 8 * max
  // Half a URL would no longer look like one with a password, so a word that was cut is left out.
  const read = text.length <= readMax ? text : `${text.slice(0, readMax).replace(/(?<=\s|:\/\/)\S*$/, '')}${ELLIPSIS}`
  const line = escapeControls(
    read
      .replace(/\s+/g, ' ')
      .trim()
      .replace(URL_USER, `$1${HIDDEN}@`)
      .replace(AUTHORIZATION, `$1${HIDDEN}`)
      .replace(SECRET, `$1${HIDDEN}`)
  )
  return (line.length <= max ? line : firstWords(line, max - ELLIPSIS.length) + ELLIPSIS).toWellFormed()
}

const OUTPUT_MAX = 300
/** So much of a program's output is searched for its error. */
const KEPT_MAX = 16_384
/** What the C library says about the failures that an admin can repair. */
const SYSTEM_ERROR = new RegExp(
  [
    'no space left|quota exceeded|read-only file system|input/output error|permission denied|not permitted',
    'cannot allocate memory|too many open files|already in use|resource busy|connection refused|no route to host'
  ].join('|'),
  'i'
)
const FAILURE = /error|fatal|fail|cannot|can't|could not|couldn't|unable|invalid/i
const WARNING = /\bwarn(ing)?\b/i

/** The end of a growing output, in whole lines unless one alone is too long. */
export function lastLines(output: string): string {
  if (output.length <= KEPT_MAX) return output
  const end = output.slice(-KEPT_MAX - 1)
  return end.slice(end.trimEnd().indexOf('\n') + 1)
}

/** Programs name what they tried first, and the reason last, so a long line loses its middle. */
function bothEnds(line: string, max: number): string {
  const gap = ` ${ELLIPSIS} `
  const start = firstWords(line, Math.floor((max - gap.length) / 2))
  const end = line.slice(start.length + gap.length - max - 1).replace(/^\S* /, '')
  return end.length + start.length + gap.length > max ? quoteError(line, max) : (start + gap + end).toWellFormed()
}

/**
 * What a program that failed has printed, as `quoteError` would quote it. If not all fits, the quote begins with the
 * deciding line: the first with an error of the system, or else with any failure. The last line is often only a summary
 * or a hint.
 */
export function quoteOutput(output: string, max = OUTPUT_MAX): string {
  const lines = lastLines(output)
    .split('\n')
    .map(line => quoteError(line, KEPT_MAX))
    .filter(line => line !== '')
  const all = lines.join('; ')
  if (all.length <= max) return all
  const found = [SYSTEM_ERROR, FAILURE].map(sign => lines.findIndex(line => sign.test(line) && !WARNING.test(line)))
  const [deciding = '', ...rest] = lines.slice(found.find(at => at >= 0) ?? -1)
  if (deciding.length > max - ELLIPSIS.length) return bothEnds(deciding, max)
  return quoteError([deciding, ...rest].join('; '), max)
}
