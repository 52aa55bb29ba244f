/** Writes the output and messages of a role to the agent's log. Output has limits on the length and number of lines. */
import type { Readable } from 'node:stream'
import { StringDecoder } from 'node:string_decoder'
import type { FromRole } from '@hivemind/role/protocol'
import type { Logger } from '../logging.ts'

const LINE_MAX = 1_000
const LINES_PER_SECOND = 100
/** Lines that are kept for `hivemind role show`. */
const LINES_KEPT = 20

export class Output {
  readonly last: string[] = []
  readonly #write: (stream: string, line: string) => void
  #secondAt = 0
  #count = 0

  constructor (write: (stream: string, line: string) => void) { this.#write = write }

  read (name: string, stream: Readable): void {
    const decoder = new StringDecoder('utf8')
    let rest = ''
    stream.on('data', (chunk: Buffer) => {
      const lines = (rest + decoder.write(chunk)).split('\n')
      rest = (lines.pop() ?? '').slice(0, LINE_MAX)
      for (const line of lines) this.#line(name, line)
    })
    stream.on('end', () => { if (rest !== '') this.#line(name, rest) })
    stream.on('error', () => {}) // The process exited, which is handled elsewhere.
  }

  #line (name: string, line: string): void {
    const now = performance.now()
    if (now - this.#secondAt >= 1_000) {
      const over = this.#count - LINES_PER_SECOND
      if (over > 0) this.#write(name, `(${over} more lines were dropped in this second)`)
      ;[this.#secondAt, this.#count] = [now, 0]
    }
    const text = line.slice(0, LINE_MAX)
    this.last.push(text)
    if (this.last.length > LINES_KEPT) this.last.shift()
    if (++this.#count <= LINES_PER_SECOND) this.#write(name, text)
  }
}

export function logMessage (
  log: Pick<Logger, 'info' | 'warn'>, role: string, { level, message, fields }: FromRole & { readonly type: 'log' }
): void {
  const write = level === 'warn' || level === 'error' ? log.warn : log.info
  write.call(log, { ...fields, role }, message)
}
