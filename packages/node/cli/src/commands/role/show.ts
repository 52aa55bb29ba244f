/** `hivemind role show NAME`. */
import type { Client, Role, RoleNode } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { resultOf, showOrWatch } from '@hivemind/command/output'
import { nodesText, roleText } from './role-text.ts'

export const roleShow = defineCommand({
  name: 'role show',
  about: 'Show a role, its holders, and its processes on all nodes.',
  details: 'Errors of its code have the file and line. With --on, it shows more about the process on that node.',
  examples: ['hivemind role show pages', 'hivemind role show pages --on b', 'hivemind role show pages -w'],
  operands: [{ name: 'NAME', about: 'Name of an enabled role.' }],
  options: { on: { kind: 'text', value: 'NODE', about: 'Show the process on this node.' } },
  watches: true,
  async run ({ operands: [name = ''], options: { on } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('role-show', { params: { name } })
      if (on !== undefined) {
        const { items: [there] } = await client.call('role-nodes', { params: { name }, query: { on } })
        const item = { ...reply.item, here: there?.here ?? null }
        return resultOf({ ...reply, item }, style => roleText(style, item, on))
      }
      const others = context.output.form === 'table' ? await nodesOf(client, reply.item) : []
      return resultOf(reply, style => [roleText(style, reply.item), ...nodesText(style, others)].join('\n'))
    })
  }
})

/** Its processes on other nodes. An agent of an earlier release does not know them. */
async function nodesOf (client: Client, { name, holding, here }: Role): Promise<readonly RoleNode[]> {
  if (holding.length === 0 || (holding.length === 1 && here !== null)) return []
  try {
    return (await client.call('role-nodes', { params: { name } })).items
  } catch (error) {
    if (error instanceof HivemindError) return []
    throw error
  }
}
