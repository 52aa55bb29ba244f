/** Messages on stderr: progress, hints and errors. Without a terminal, a long step is repeated every ten seconds. */
import { type ErrorDetails, type Loss, lossId, type Warning, warningLine } from '@hivemind/base'
import { API_VERSION, type Form } from './output.ts'
import { paint, printable, type Sink, type Style, sign, spinner, terminalText } from './style.ts'
import { formatDuration } from './units.ts'

const SPIN_MS = 100
const REPEAT_MS = 10_000

/** A line for each loss, with the word that accepts it. */
export function lossLines(losses: readonly Loss[]): string[] {
  const width = losses.reduce((widest, loss) => Math.max(widest, lossId(loss).length), 0)
  return losses.map(loss => `  ${lossId(loss).padEnd(width)}  this ${printable(loss.text)}`)
}

/** An error as text. */
export function errorText(error: ErrorDetails, style: Style): string {
  const outcome = error.changed === 'no' ? 'nothing was changed' : 'it is unknown whether anything was changed'
  const caution = error.changed === 'no' ? 'a retry alone will not help' : 'follow the hint, and do not simply retry'
  const again = error.retry === 'yes' ? 'you can retry the same command' : caution
  // A refused file or setup has a line for each reason. In other messages, a line end may be that of a hostile name.
  const lines = /^HIVE_(FILE|INSTALL)_REFUSED$/.test(error.code) ? error.message.split('\n') : [error.message]
  const message = lines.map(line => `${lines.length > 1 ? '\n  ' : ''}${printable(line)}`).join('')
  return [
    `${paint(style, 'red', 'error')} ${paint(style, 'bold', error.code)}: ${error.losses ? 'this would lose something' : message}`,
    ...lossLines(error.losses ?? []),
    `  state  ${outcome}; ${again}`,
    `  hint   ${printable(error.hint)}`,
    `  docs   docs/errors.md#${error.code.toLowerCase()}  (exit ${error.exit})`
  ].join('\n')
}

/** An error as JSON. */
export function errorJson({ code, message, hint, exit, changed, retry, losses }: ErrorDetails): string {
  const listed = losses?.map(loss => ({ id: lossId(loss), ...loss }))
  const error = { code, message, hint, exit, changed, retry, losses: listed }
  return terminalText(JSON.stringify({ apiVersion: API_VERSION, kind: 'Error', error }))
}

export class Progress {
  readonly style: Style
  readonly #sink: Sink
  readonly #form: Form
  #step: { text: string; since: number; spokenAt: number; turn: number } | null = null
  #timer: NodeJS.Timeout | null = null

  constructor(sink: Sink, form: Form, style: Style) {
    this.#sink = sink
    this.#form = form
    this.style = style
  }

  print(line: string): void {
    this.#clear()
    this.#sink.write(`${terminalText(line)}\n`)
  }

  warn(warning: Warning): void {
    this.print(warningLine(warning))
  }

  hint(line: string): void {
    this.print(paint(this.style, 'dim', line))
  }

  error(error: ErrorDetails): void {
    this.clear()
    this.#sink.write(this.#form === 'table' ? `${errorText(error, this.style)}\n` : `${errorJson(error)}\n`)
  }

  /** Show the current step, until `done`, `failed` or another step. */
  step(text: string): void {
    const now = performance.now()
    if (this.#step?.text === text) return
    this.#step = { text, since: this.#step?.since ?? now, spokenAt: now, turn: this.#step?.turn ?? 0 }
    this.#timer ??= setInterval(() => {
      this.#turn()
    }, SPIN_MS)
    this.#turn()
  }

  /** Show how far the current step has come. Unlike a new step, this does not postpone the line without a terminal. */
  advance(text: string): void {
    if (this.#step === null) this.step(text)
    else this.#step.text = text
  }

  done(text: string): void {
    this.#end(paint(this.style, 'green', sign(this.style, 'done')), text)
  }

  failed(text: string): void {
    this.#end(paint(this.style, 'red', sign(this.style, 'failed')), text)
  }

  /** End the current step without a message. */
  clear(): void {
    this.#clear()
    if (this.#timer !== null) clearInterval(this.#timer)
    this.#timer = null
    this.#step = null
  }

  #end(mark: string, text: string): void {
    this.clear()
    this.print(`${mark} ${printable(text)}`)
  }

  #turn(): void {
    const step = this.#step
    if (step === null) return
    const now = performance.now()
    if (this.style.width !== null) {
      const text = `${spinner(this.style, step.turn++)} ${printable(step.text)}`
      this.#sink.write(`\r\u001b[K${text.slice(0, this.style.width - 1)}`)
    } else if (now - step.spokenAt >= REPEAT_MS) {
      step.spokenAt = now
      this.#sink.write(
        `${sign(this.style, 'ellipsis')} ${printable(step.text)} ` + `(${formatDuration(now - step.since)})\n`
      )
    }
  }

  #clear(): void {
    if (this.#step !== null && this.style.width !== null) this.#sink.write('\r\u001b[K')
  }
}
