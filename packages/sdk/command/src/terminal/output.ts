/** Writes results to stdout as text, JSON or NDJSON. */
import { type Sink, type Style, terminalText } from './style.ts'

export const API_VERSION = 'hivemind/v1'
export type Form = 'table' | 'json' | 'ndjson'

/** The result of a command: an `item`, `items` or both as data, and its text form. */
export interface Result {
  /** The `kind` of the JSON envelope, such as `Status` or `NodeList`. */
  readonly kind: string
  readonly item?: unknown
  readonly items?: readonly unknown[]
  /** Further fields of the envelope. */
  readonly more?: Readonly<Record<string, unknown>>
  readonly meta?: unknown
  readonly text: (style: Style) => string
}

/** The versioned envelope of JSON output. */
export function envelopeOf({ kind, item, items, more, meta }: Result): Record<string, unknown> {
  return {
    apiVersion: API_VERSION,
    kind,
    ...(item === undefined && items !== undefined ? {} : { item }),
    ...(items === undefined ? {} : { items }),
    ...more,
    ...(meta === undefined ? {} : { meta })
  }
}

/** The complete output with a newline at the end, or an empty string. */
export function formatted(shown: Result, form: Form, style: Style): string {
  if (form === 'json') return `${JSON.stringify(envelopeOf(shown), null, 2)}\n`
  if (form === 'ndjson') return (shown.items ?? [shown.item]).map(item => `${JSON.stringify(item)}\n`).join('')
  const text = shown.text(style)
  return text === '' ? '' : `${text}\n`
}

export interface Output {
  readonly form: Form
  readonly style: Style
  readonly show: (shown: Result) => void
  /** Replace the previous output on a terminal; elsewhere, write it as one more JSON line. */
  readonly redraw: (shown: Result) => void
  readonly write: (text: string) => void
  /** Write a configuration file or script, which stays as it is when it is redirected. */
  readonly writeFile: (text: string) => void
}

export function outputTo(sink: Sink, form: Form, style: Style): Output {
  let before = ''
  const redraw = (shown: Result): void => {
    const text = terminalText(
      form === 'table' ? formatted(shown, form, style) : `${JSON.stringify(envelopeOf(shown))}\n`
    )
    if (text === before) return
    const clear =
      form === 'table' && style.width !== null ? '\u001b[H\u001b[J' : before === '' || form !== 'table' ? '' : '\n'
    if (before === '' && clear !== '') sink.write('\u001b[2J')
    before = text
    sink.write(clear + text)
  }
  return {
    form,
    style,
    redraw,
    write: text => {
      sink.write(terminalText(text))
    },
    writeFile: text => {
      sink.write(style.width === null ? text : terminalText(text))
    },
    show: shown => {
      sink.write(terminalText(formatted(shown, form, style)))
    }
  }
}
