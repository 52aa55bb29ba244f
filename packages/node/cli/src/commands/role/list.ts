/** `hivemind role list`. */
import { defineCommand } from '@hivemind/command'
import { renderTable, resultOf, showOrWatch } from '@hivemind/command/output'
import { countText, hereText, holdersText } from './role-text.ts'

export const roleList = defineCommand({
  name: 'role list',
  about: 'List enabled roles, their holders, and their state on this node.',
  details: 'HELD counts reachable holders. UNMET lists required capabilities that no node provides. HERE and REPORT ' +
    'show the role on this node.',
  examples: ['hivemind role list', 'hivemind role list -w'],
  operands: [],
  options: {},
  watches: true,
  async run (_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('role-list')
      return resultOf(reply, style =>
        renderTable(
          {
            columns: [
              { title: 'ROLE' },
              { title: 'VERSION' },
              { title: 'HOLDERS' },
              { title: 'HELD', right: true },
              { title: 'BY', cut: true },
              { title: 'UNMET' },
              { title: 'HERE' },
              { title: 'REPORT', cut: true }
            ],
            rows: reply.items.map(role => [
              role.name,
              role.version,
              holdersText(role),
              countText(role),
              role.holding.map(({ name }) => name).join(',') || '-',
              { text: role.unmet.join(',') || '-', paint: role.unmet.length > 0 ? 'red' : null },
              hereText(role.here),
              role.here?.problem || role.here?.report || '-'
            ]),
            empty: 'no roles; create one with: hivemind role scaffold NAME'
          },
          style
        )
      )
    })
  }
})
