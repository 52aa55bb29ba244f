/** `hivemind process logs NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand, pause } from '@hivemind/command'
import { printable, resultOf } from '@hivemind/command/output'
import { processOperand } from './process-options.ts'

const POLL_MS = 500

export const processLogs = defineCommand({
  name: 'process logs',
  about: 'Show the output of a process on this node.',
  details: 'Each node stores the output of its own processes, the latest 4 to 8 MiB. Use --addr for a process on ' +
    'another node.',
  examples: ['hivemind process logs b.web-1 -n 500', 'hivemind process logs b.web-1 -f'],
  operands: [processOperand],
  options: {
    number: { kind: 'count', minimum: 1, short: 'n', value: 'N', default: '100', about: 'Number of lines.' },
    follow: { kind: 'flag', short: 'f', about: 'Keep running and show new output.' }
  },
  async run ({ operands: [name = ''], options: { number, follow } }, context) {
    const client = await context.client()
    const { output, io: { stop } } = context
    const last = async (lines: number) => await client.call('process-lines', { params: { name }, query: { lines } })
    const first = await last(number)
    if (!follow) {
      output.show(resultOf(first, () => first.item.lines.map(printable).join('\n')))
      return EXIT.ok
    }
    let shown: readonly string[] = []
    for (let next = first.item.lines; !stop.aborted; next = (await last(FOLLOWED_LINES)).item.lines) {
      for (const line of next.slice(overlap(shown, next))) output.write(`${printable(line)}\n`)
      shown = next
      await pause(POLL_MS, stop)
    }
    return EXIT.ok
  }
})

/** Lines per request while following. Faster output is shown incompletely. */
const FOLLOWED_LINES = 2_000

/** The index of the first new line in `now`. */
export function overlap (before: readonly string[], now: readonly string[]): number {
  for (let length = Math.min(before.length, now.length); length > 0; length--) {
    const from = before.length - length
    if (now.slice(0, length).every((line, at) => line === before[from + at])) return length
  }
  return 0
}
