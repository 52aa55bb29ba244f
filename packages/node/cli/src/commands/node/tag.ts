/** `hivemind node tag NAME TAG...`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { parseTags } from '@hivemind/command/input'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'

export const nodeTag = defineCommand({
  name: 'node tag',
  about: 'Add or remove tags of a node.',
  details: 'KEY=VALUE or KEY adds a tag, KEY- removes it. Other tags stay. Many commands select nodes by tag with -l.',
  examples: ['hivemind node tag b zone=ams ssd', 'hivemind node tag b ssd-'],
  operands: [
    { name: 'NAME', about: 'Name or ID of a node.' },
    { name: 'TAG', about: 'KEY=VALUE or KEY to add, KEY- to remove.', many: true }
  ],
  options: { reason: reasonOption },
  async run ({ operands: [name = '', ...tags], options }, context) {
    const client = await context.client()
    const isDrop = (tag: string): boolean => tag.endsWith('-') && !tag.includes('=')
    const put = parseTags(tags.filter(tag => !isDrop(tag)))
    const drop = tags.filter(isDrop).map(tag => tag.slice(0, -1))
    const body = { put, drop, ...reasonOf(options.reason) }
    const reply = await client.call('member-tag', { params: { name }, body })
    showWritten(context, reply, `updated the tags of ${reply.item.member.name}`)
    return EXIT.ok
  }
})
