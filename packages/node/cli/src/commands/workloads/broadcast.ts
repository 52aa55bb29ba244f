/** `hivemind broadcast`: sends a value to all nodes without the log, and watches a topic. */
import type { CallArguments } from '@hivemind/api'
import { EXIT, parseJson } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { printable, resultOf } from '@hivemind/command/output'

const topic = { name: 'TOPIC', about: 'Topic: lower-case letters, digits and dashes, such as purge.' } as const

export const broadcast = defineCommand({
  name: 'broadcast',
  about: 'Send a value to all nodes. Delivery is not guaranteed.',
  details:
    'Use it for hints, such as to purge a cache or to end a session now. Roles receive it, and hivemind broadcast ' +
    'watch shows it. It needs no quorum. Data that must not be lost belongs in the log: hivemind log append.',
  examples: [
    'hivemind broadcast purge /index.html',
    'hivemind broadcast end-session \'{"user":"ada"}\'',
    'hivemind broadcast watch purge'
  ],
  operands: [
    topic,
    { name: 'VALUE', about: 'JSON of at most 16 KiB. Other text is sent as a string.', optional: true }
  ],
  options: {},
  async run({ operands: [topic = '', text = 'null'] }, context) {
    const client = await context.client()
    const reply = await client.call('broadcast-send', { body: { topic, value: parseValue(text) } })
    context.output.show(
      resultOf(reply, () =>
        reply.item.peers === 0
          ? 'sent on this node only: no connected node takes part in broadcasts'
          : `sent through ${reply.item.peers} connected nodes`
      )
    )
    return EXIT.ok
  }
})

type Value = NonNullable<CallArguments<'broadcast-send'>[0]['body']>['value']

function parseValue(text: string): Value {
  try {
    return parseJson(text) as Value
  } catch {
    return text
  }
}

export const broadcastWatch = defineCommand({
  name: 'broadcast watch',
  about: 'Show the broadcasts of a topic until Ctrl-C.',
  details:
    'It shows the broadcasts that reach this node from now on. To send to a topic named watch, use: broadcast -- ' +
    'watch VALUE.',
  examples: ['hivemind broadcast watch purge', 'hivemind broadcast watch purge -o json | jq .value'],
  operands: [topic],
  options: {},
  async run({ operands: [topic = ''] }, context) {
    const { output, io } = context
    const client = await context.client()
    for await (const row of client.broadcasts(topic, { signal: io.stop })) {
      const {
        at,
        from: { name },
        value
      } = row
      const line = `${at}  ${name}  ${printable(JSON.stringify(value))}`
      output.write(`${output.form === 'table' ? line : JSON.stringify(row)}\n`)
    }
    return EXIT.ok
  }
})
