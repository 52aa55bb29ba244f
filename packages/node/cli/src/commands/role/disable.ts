/** `hivemind role disable NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { reasonOf, reasonOption, showWritten, yesOption } from '@hivemind/command/output'
import { lostByDisabling } from './losses.ts'

export const roleDisable = defineCommand({
  name: 'role disable',
  about: 'Disable a role on all nodes or on one. Its process stops; its side effects remain.',
  details: 'Disabled on all nodes, a role loses its settings. To use them again, save them first: hivemind role show ' +
    'NAME -o json | jq .item.config. Disabling it on one node cancels a running update.',
  examples: ['hivemind role disable pages', 'hivemind role disable pages --on b --yes'],
  operands: [{ name: 'NAME', about: 'Name of an enabled role.' }],
  options: {
    on: { kind: 'text', value: 'NAME', about: 'Disable it on this node only. Another node may take over.' },
    reason: reasonOption,
    yes: yesOption
  },
  async run ({ operands: [name = ''], options: { on, reason, yes } }, context) {
    const client = await context.client()
    const role = (await client.call('role-list', {})).items.find(one => one.name === name)
    const losses = role === undefined ? [] : lostByDisabling(role, on)
    const action = `disable role ${name} ${on === undefined ? 'on all nodes' : `on ${on}`}`
    await confirm(context, yes, name, [action, ...losses].join(', and '))
    for (const loss of yes ? losses : []) context.progress.print(`warning: this will ${loss}`)
    const reply = await client.call('role-disable', { params: { name }, query: { member: on, ...reasonOf(reason) } })
    showWritten(context, reply, `disabled ${name}${on === undefined ? '' : ` on ${on}`}`)
    return EXIT.ok
  }
})
