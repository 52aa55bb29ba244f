/**
 * Chooses the line of a program's output that says why it failed. That is seldom the last one: a stack trace follows
 * its error, and a database logs its shutdown after the reason. Pure.
 */
import type { LogLine } from '../applications/logs.ts'

/** The patterns see only the beginning of a line, so that their time is bounded. */
const SCANNED_MAX = 2_000
const QUOTE_MAX = 300
/** Errors belong to one failure if they are this close to its last one. */
const FAILURE_SECONDS = 2

/** These look like errors, but only tell what follows from one, or surround it. */
const AFTERMATH = [
  /the database system is (starting up|shutting down|in recovery mode|not yet accepting)/,
  /\] Aborting$|\] Failed to initialize DD Storage Engine|still could not bind\(\)/,
  /^npm (ERR!|error) (?!Missing script|enoent Could)|^error Command failed|ELIFECYCLE/,
  /HaltServer|Worker failed to boot|Worker \(pid:\d+\) exited|Shutting down: Master|Application startup failed/,
  // The frames of a stack trace, and the source code that it quotes.
  /^\s+(at |File "|from \S+:\d)|^\s*(throw|raise|except) /
]

interface Sign {
  readonly pattern: RegExp
  /** Of several in one failure. A log goes from cause to effect, while a chain of exceptions ends with what decides. */
  readonly takes: 'first' | 'last'
}

/** How programs mark an error, the most telling way first. */
const ERRORS: readonly Sign[] = [
  // Go, Rust, PostgreSQL, nginx, the report of Spring Boot, and the setting that Redis refuses.
  { takes: 'first', pattern: /^(panic|fatal error): | panicked at |\bPANIC\b|\[emerg\]|^Description:$|^>>> '/ },
  // Exceptions of Java, Python, Node, PHP and Ruby.
  { takes: 'last', pattern: /^Caused by: / },
  { takes: 'last', pattern: /(Error|Exception)( \[\w+\])?:|\w(Error|Exception)\)?$|^([a-z_]\w*\.)+[A-Z]\w*: / },
  // The levels of loggers, but not a path such as `/error.html`.
  { takes: 'first', pattern: /\b(FATAL|CRITICAL)\b|\b([Ff]atal( error)?|panic):|\[(fatal|crit|alert)/ },
  { takes: 'first', pattern: /level"?[=:] ?"?(fatal|crit|panic|60\b)/ },
  { takes: 'first', pattern: /\bERROR\b|\berror:|\[error|level"?[=:] ?"?(error|50\b)/ }
]

/** Words that also occur in harmless lines. They count only for a program that is known to have failed. */
const COMPLAINT = new RegExp(
  "\\b(error|fatal|fail(ed|ure)|cannot|can't|could not|unable|denied|refused|not found|" +
    'no such|missing|required|not set|unbound|invalid|bad|wrong|corrupt(ed)?|killed|segmentation fault)\\b',
  'i'
)
const WARNING = /\bwarn(ing)?\b/i
/** How servers announce a good start. */
const READY = /\b(ready (to|for)|listening (on|at)|(running|serving) (on|at)|server (is )?started|startup complete)\b/i

const COLORS = /\p{Cc}\[[\d;]*m/gu

/** The line without colors. Other control and format characters could move or hide text. */
const plainText = (text: string): string =>
  text
    .slice(0, SCANNED_MAX)
    .replace(COLORS, '')
    .replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, ' ')
    .trimEnd()

const isError = ({ text }: LogLine): boolean => ERRORS.some(({ pattern }) => pattern.test(text))
const isComplaint = ({ text }: LogLine): boolean => COMPLAINT.test(text) && !WARNING.test(text)
const withoutNumbers = ({ text }: LogLine): string => text.replace(/\d+/g, '')

/** A pure package has no calendar, so a failure ends at midnight. */
function areClose(earlier: LogLine, later: LogLine): boolean {
  const dayOf = ({ time }: LogLine): string => time.slice(0, 10)
  const secondsOf = ({ time }: LogLine): number =>
    time
      .slice(11, -1)
      .split(':')
      .reduce((sum, part) => 60 * sum + Number(part), 0)
  return dayOf(earlier) === dayOf(later) && secondsOf(later) - secondsOf(earlier) <= FAILURE_SECONDS
}

/** The last error, and those just before it. A repetition is the end of the previous failure. */
function lastFailure(errors: readonly LogLine[]): readonly LogLine[] {
  const last = errors.at(-1)
  if (last === undefined) return []
  const isEarlier = (line: LogLine): boolean =>
    line !== last && (!areClose(line, last) || withoutNumbers(line) === withoutNumbers(last))
  return errors.slice(errors.findLastIndex(isEarlier) + 1)
}

function mostTelling(failure: readonly LogLine[]): LogLine | undefined {
  const lineWith = ({ pattern, takes }: Sign): LogLine | undefined =>
    failure.filter(({ text }) => pattern.test(text)).at(takes === 'first' ? 0 : -1)
  return ERRORS.map(lineWith).find(line => line !== undefined)
}

/** A long line, as one of JSON, keeps the part with its error. */
function shortened(text: string): string {
  if (text.length <= QUOTE_MAX) return text
  const errorAt = ERRORS.map(({ pattern }) => text.search(pattern)).find(at => at >= 0) ?? 0
  const from = errorAt < QUOTE_MAX / 2 ? 0 : Math.min(errorAt - QUOTE_MAX / 6, text.length - QUOTE_MAX + 3)
  const rest = from === 0 ? text : `...${text.slice(from)}`
  return rest.length <= QUOTE_MAX ? rest : `${rest.slice(0, QUOTE_MAX - 3)}...`
}

/** A program that never got going may end with its reason. After a good start, the last line is only routine. */
const lastWords = (lines: readonly LogLine[]): LogLine | undefined =>
  lines.some(({ text }) => READY.test(text)) ? undefined : lines.at(-1)

function decidingLineOfReplica(output: readonly LogLine[], hasFailed: boolean): LogLine | undefined {
  const lines = output
    .map(line => ({ ...line, text: plainText(line.text) }))
    .filter(({ text }) => text !== '' && !AFTERMATH.some(pattern => pattern.test(text)))
  const error = mostTelling(lastFailure(lines.filter(isError)))
  const line = error ?? (hasFailed ? (lines.findLast(isComplaint) ?? lastWords(lines)) : undefined)
  if (line === undefined) return undefined
  const text = line.text.endsWith(':') ? `${line.text} ${lines[lines.indexOf(line) + 1]?.text ?? ''}` : line.text
  return { ...line, text: shortened(text.trim()).toWellFormed() }
}

const isLogLine = (sent: unknown): sent is LogLine =>
  ['service', 'replica', 'time', 'text'].every(field => typeof Object(sent)[field] === 'string')

/**
 * @param lines - of any replicas, as their nodes have sent them; those of each one in their order
 * @param hasFailed - whether one is known to crash or to hang. If all lines are its own, they count without an error.
 * @returns the deciding line of each replica, the newest first. Its text is short, and has no control characters.
 */
export function decidingLines(lines: readonly unknown[], hasFailed: boolean): readonly LogLine[] {
  const outputs = [...Map.groupBy(lines.filter(isLogLine), ({ replica }) => replica).values()]
  return outputs
    .flatMap(own => decidingLineOfReplica(own, hasFailed && outputs.length === 1) ?? [])
    .sort((one, other) => (one.time < other.time ? 1 : -1))
}
