/** `hivemind log export`. */
import { once } from 'node:events'
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { terminalText } from '@hivemind/command/output'

export const logExport = defineCommand({
  name: 'log export',
  about: 'Export the log as NDJSON.',
  details: 'Entries come from the disk of this agent, with or without a quorum. The hash of each entry covers all ' +
    'entries before it: two nodes with the same last line have the same log.',
  examples: ['hivemind log export > log.ndjson', 'hivemind log export --from 500 | jq -r .hash'],
  operands: [],
  options: { from: { kind: 'count', value: 'N', about: 'Start at index N. The default is the first entry on disk.' } },
  async run ({ options: { from } }, context) {
    const client = await context.client()
    const { stdout, stop } = context.io
    let rows = 0
    for await (const row of client.log.export({
      ...(from === undefined ? {} : { from: Math.max(1, from) }),
      signal: stop
    })) {
      // Wait for a slow reader, such as a pager, instead of buffering the log in memory.
      const isFull = stdout.write(terminalText(`${JSON.stringify(row)}\n`)) === false
      if (isFull) await once(stdout as NodeJS.WritableStream, 'drain')
      rows++
    }
    const isRedirected = context.progress.style.width !== null && context.output.style.width === null
    if (isRedirected) context.progress.hint(`${rows} entries`)
    return stop.aborted ? EXIT.interrupted : EXIT.ok
  }
})
