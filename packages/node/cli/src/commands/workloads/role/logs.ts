/** `hivemind role logs`: the messages of a role and the output of its programs, node by node. */
import type { RoleMessage, RoleNode } from '@hivemind/api'
import { defineCommand, timeIn } from '@hivemind/command'
import { printable, resultOf, showOrWatch } from '@hivemind/command/output'
import { roleMessageLines } from '@hivemind/command/roles'

/** Messages of each node. A node keeps fewer than `all`. */
const MESSAGES = { latest: 100, all: 10_000 } as const

export const roleLogs = defineCommand({
  name: 'role logs',
  about: 'Show what a role has logged and printed on its nodes, and why its processes ended.',
  details:
    `It shows the last ${MESSAGES.latest} messages of each node, and the last 20 lines of each program of the role. ` +
    'With --since it shows all retained messages since that time, but no program output, which has no timestamps. ' +
    'This requires operator permission; other users see the last 20 lines that the role has printed. The whole ' +
    'output of a program is in processes/ROLE.PROGRAM/output.log in the data directory of its node.',
  examples: [
    'hivemind role logs pages',
    'hivemind role logs pages --on b --since 2h -t',
    'hivemind role logs pages -w'
  ],
  operands: [{ name: 'NAME', about: 'Name of an enabled role.' }],
  options: {
    on: { kind: 'text', value: 'NODE', about: 'Show only the logs of this node.' },
    since: {
      kind: 'text',
      value: 'TIME',
      about: 'Show only messages since this time, such as 2h or 2026-12-24T08:00Z.'
    },
    timestamps: { kind: 'flag', short: 't', about: 'Show the time of each message, in UTC.' }
  },
  watches: true,
  async run({ operands: [name = ''], options }, context) {
    const params = { name }
    const { on } = options
    const since =
      options.since === undefined ? undefined : new Date(Math.max(0, timeIn('--since', options.since))).toISOString()
    const query = { on, since, messages: since === undefined ? MESSAGES.latest : MESSAGES.all }
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('role-nodes', { params, query })
      const limited = reply.items.filter(({ messages, problem }) => messages === undefined && problem === undefined)
      if (limited.length > 0 && !context.globals.watch) {
        context.progress.hint(
          `(of ${limited.map(({ node }) => node).join(', ')} only the last printed lines, whatever ` +
            'their age: all messages need an operator who is signed in, and a voter that answers)'
        )
      }
      const lines = reply.items.flatMap(row => linesOf(row, options).map(line => printable(`${row.node}: ${line}`)))
      return resultOf(reply, () => (lines.length === 0 ? `no output of ${name}` : lines.join('\n')))
    })
  }
})

interface Shown {
  readonly since: string | undefined
  readonly timestamps: boolean
}

function linesOf(
  { here, messages, programs = [], problem }: RoleNode,
  { since, timestamps }: Shown
): readonly string[] {
  if (problem !== undefined) return [`(${problem})`]
  const logged = messages?.flatMap(message => messageLines(message, timestamps)) ?? here?.words ?? []
  if (since !== undefined) return logged
  return [...logged, ...programs.flatMap(({ name, lines }) => lines.map(line => `${name}: ${line}`))]
}

const messageLines = (message: RoleMessage, timestamps: boolean): readonly string[] =>
  roleMessageLines(message).map(line => (timestamps ? `${message.at} ${line}` : line))
