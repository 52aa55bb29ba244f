/** Colors, width and characters that an output stream supports. */
import { escapeControls } from '@hivemind/base'

/** An output stream. */
export interface Sink {
  readonly write: (text: string) => unknown
  readonly isTTY?: boolean
  readonly columns?: number
  readonly rows?: number
}

/** What an output stream can display. */
export interface Style {
  readonly colour: boolean
  /** Null means that nothing is truncated. */
  readonly width: number | null
  readonly ascii: boolean
}

export interface StyleOptions {
  readonly noColor: boolean
  readonly ascii: boolean
  readonly env: Readonly<Record<string, string | undefined>>
}

const on = (text: string | undefined): boolean => text !== undefined && text !== '' && text !== '0'

/** Detect the style of a stream. Disabling colors wins. Source: no-color.org, bixense.com/clicolors */
export function styleOf(sink: Sink, { noColor, ascii, env }: StyleOptions): Style {
  const tty = sink.isTTY === true
  const dumb = env['TERM'] === 'dumb'
  const against = noColor || (env['NO_COLOR'] ?? '') !== '' || on(env['HIVEMIND_NO_COLOR'])
  const wanted = on(env['FORCE_COLOR']) || on(env['CLICOLOR_FORCE'])
  const locale = env['LC_ALL'] || env['LC_CTYPE'] || env['LANG'] || ''
  return {
    colour: !against && (wanted || (tty && !dumb)),
    width: tty ? (sink.columns ?? 80) : null,
    ascii: ascii || dumb || locale === 'C' || locale === 'POSIX'
  }
}

const CODES = { bold: 1, dim: 2, red: 31, green: 32, yellow: 33, blue: 34, cyan: 36 } as const
export type Paint = keyof typeof CODES

/** Color a text if the stream supports it. */
export const paint = (style: Style, colour: Paint | null, text: string): string =>
  style.colour && colour !== null && text !== '' ? `\u001b[${CODES[colour]}m${text}\u001b[0m` : text

const SIGNS = {
  done: ['✔', 'ok'],
  failed: ['✘', 'x'],
  dot: ['●', '*'],
  ring: ['○', 'o'],
  arrow: ['→', '->'],
  warning: ['▲', '!'],
  ellipsis: ['…', '...'],
  middle: ['·', '|']
} as const

/** A symbol or its ASCII form. Always put a word with the same meaning next to it. */
export const sign = (style: Style, name: keyof typeof SIGNS): string => SIGNS[name][style.ascii ? 1 : 0]

const SPINNER = ['⠋', '⠙', '⠹', '⠸', '⠼', '⠴', '⠦', '⠧', '⠇', '⠏'] as const
const SPINNER_ASCII = ['|', '/', '-', '\\'] as const

/** A frame of the progress spinner. */
export function spinner(style: Style, turn: number): string {
  const frames = style.ascii ? SPINNER_ASCII : SPINNER
  return frames[turn % frames.length] ?? ''
}

/** A progress bar of ten blocks. */
export function bar(style: Style, share: number): string {
  const full = Math.round(Math.min(1, Math.max(0, share)) * 10)
  return (style.ascii ? '#' : '▰').repeat(full) + (style.ascii ? '.' : '▱').repeat(10 - full)
}

/** Escape the control characters in untrusted text, so that it can be printed as part of a line. */
export const printable = (text: string): string => escapeControls(text)

const COLORS = new RegExp(`(\\u001b\\[(?:0|${Object.values(CODES).join('|')})m)`)

/** Escape all control characters except line ends, tabs and our own colors. JSON keeps its meaning. */
export const terminalText = (lines: string): string =>
  lines
    .split(COLORS)
    .map((part, at) => (at % 2 === 1 ? part : escapeControls(part, '\n\t')))
    .join('')
