/** `hivemind role logs NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { printable, resultOf, showOrWatch } from '@hivemind/command/output'

export const roleLogs = defineCommand({
  name: 'role logs',
  about: 'Show the latest output of a role and its programs on all nodes that hold it.',
  details: 'It shows the last 20 lines of its process, also after that has exited, and of each of its programs. ' +
    'Those of programs need an operator, and come from other nodes only if a voter is asked. All ' +
    'output is in agent.log and in processes/ROLE.PROGRAM/output.log in the data directory of that node.',
  examples: ['hivemind role logs pages', 'hivemind role logs pages --on b', 'hivemind role logs pages -w'],
  operands: [{ name: 'NAME', about: 'Name of an enabled role.' }],
  options: { on: { kind: 'text', value: 'NODE', about: 'Show it on this node only.' } },
  watches: true,
  async run ({ operands: [name = ''], options: { on } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('role-nodes', { params: { name }, query: { on } })
      const lines = reply.items.flatMap(({ node, here, programs = [], problem }) => problem === undefined
        ? [...here?.words ?? [], ...programs.flatMap(({ name, lines }) => lines.map(line => `${name}: ${line}`))]
            .map(line => `${node}: ${printable(line)}`)
        : [`${node}: (${printable(problem)})`])
      return resultOf(reply, () => lines.length === 0 ? `no output of ${name}` : lines.join('\n'))
    }, () => EXIT.ok)
  }
})
