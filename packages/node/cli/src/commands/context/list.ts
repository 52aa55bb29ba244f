/** `hivemind context list`. */
import { readAccessToken } from '@hivemind/api'
import { EXIT } from '@hivemind/base'
import { defineCommand, readContexts } from '@hivemind/command'
import { renderTable } from '@hivemind/command/output'

export const contextList = defineCommand({
  name: 'context list',
  about: 'List the clusters elsewhere that this machine knows.',
  examples: ['hivemind context list'],
  operands: [],
  options: {},
  async run (_given, { io: { env }, output }) {
    const { current, contexts } = readContexts(env)
    const items = Object.entries(contexts).map(([name, { addr, token = '' }]) =>
      ({ name, addr, token: readAccessToken(token)?.name ?? null, current: name === current }))
    output.show({
      kind: 'ContextList', items,
      text: style => renderTable({
        columns: [{ title: '' }, { title: 'NAME' }, { title: 'ADDRESS' }, { title: 'TOKEN' }],
        rows: items.map(({ name, addr, token, current }) => [current ? '*' : '', name, addr, token ?? '-']),
        empty: 'no contexts; add one with: hivemind context add NAME LINK'
      }, style)
    })
    return EXIT.ok
  }
})
