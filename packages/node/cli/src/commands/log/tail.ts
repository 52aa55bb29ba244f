/** `hivemind log tail`. */
import type { Client } from '@hivemind/api'
import { EXIT, type ExitCode } from '@hivemind/base'
import { type Context, defineCommand } from '@hivemind/command'
import { resultOf, warnIfStale } from '@hivemind/command/output'
import { rowText } from '../../output/log-text.ts'

export const logTail = defineCommand({
  name: 'log tail',
  about: 'Show the latest entries of the log.',
  details:
    'Entries come from the disk of this agent and may be out of date; --consistency linearizable asks the leader ' +
      'first. With -f, the output continues without gaps or duplicates after a restart of the agent.',
  examples: [
    'hivemind log tail',
    'hivemind log tail -f',
    'hivemind log tail --from 100 -n 10',
    'hivemind log tail -f -o ndjson | jq .type'
  ],
  operands: [],
  options: {
    follow: { kind: 'flag', short: 'f', about: 'Keep running and show new entries.' },
    from: { kind: 'count', value: 'N', about: 'Start at index N.' },
    number: {
      kind: 'count',
      short: 'n',
      value: 'N',
      default: '20',
      about: 'Number of existing entries to show.'
    },
    type: { kind: 'text', value: 'NAME', about: 'Show only entries of this type.' },
    consistency: {
      kind: 'text',
      value: 'C',
      default: 'stale',
      choices: ['stale', 'linearizable'],
      about: 'stale reads from the disk of this agent; linearizable asks the leader first.'
    }
  },
  async run ({ options }, context) {
    const client = await context.client()
    const { from, number, type, follow } = options
    const range =
      from === undefined ? { tail: Math.max(1, number) } : { from: Math.max(1, from), limit: Math.max(1, number) }
    const page = await client.call('log-read', {
      query: { ...range, consistency: options.consistency as 'stale', ...(type === undefined ? {} : { type }) }
    })
    const items = number === 0 ? [] : page.items
    if (context.output.form === 'json' && !follow) context.output.show(resultOf({ ...page, items }, () => ''))
    else for (const row of items) writeRow(context, row)
    warnIfStale(context, page.meta)
    return follow ? await followRows(context, client, page.page.next, type) : EXIT.ok
  }
})

/** Show new entries until Ctrl-C. */
async function followRows (
  context: Context,
  client: Client,
  from: number,
  type: string | undefined
): Promise<ExitCode> {
  for await (const row of client.log.follow({ from, signal: context.io.stop })) {
    if (type === undefined || row.type === type) writeRow(context, row)
  }
  return EXIT.ok
}

function writeRow ({ output }: Context, row: Parameters<typeof rowText>[0]): void {
  output.write(`${output.form === 'table' ? rowText(row, output.style) : JSON.stringify(row)}\n`)
}
