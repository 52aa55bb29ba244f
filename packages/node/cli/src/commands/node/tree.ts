/** `hivemind node tree`. */
import { defineCommand } from '@hivemind/command'
import { selectorOption } from '@hivemind/command/input'
import { resultOf, showOrWatch } from '@hivemind/command/output'
import { treeText, withParents } from './tree-text.ts'

export const nodeTree = defineCommand({
  name: 'node tree',
  about: 'Show nodes and their resources as a tree.',
  details: 'Resources inherit the tags of their parents. With -l, the parents of matching resources are shown as ' +
    'well. With -o json, the output is a list of resources with the ID and name of their parents.',
  examples: ['hivemind node tree', 'hivemind node tree -w', 'hivemind node tree -l zone=ams,!retired'],
  operands: [],
  options: { selector: selectorOption },
  watches: true,
  async run ({ options: { selector } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const query = { selector, inherited: 'true' } as const
      const [members, reply] = await Promise.all([client.members(), client.call('resource-list', { query })])
      if (selector === undefined) return resultOf(reply, style => treeText(style, members, reply.items))
      const [machines, all] = await Promise.all([
        client.call('member-list', { query: { selector } }), client.call('resource-list')
      ])
      const chosen = new Set([...machines.items, ...reply.items].map(({ id }) => id))
      return resultOf(reply, style => treeText(style, ...withParents(chosen, members, all.items)))
    })
  }
})
