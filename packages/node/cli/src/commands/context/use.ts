/** `hivemind context use NAME` and `hivemind context remove NAME`. */
import { EXIT } from '@hivemind/base'
import { changeContexts, contextNamed, defineCommand, usageError } from '@hivemind/command'

export const contextUse = defineCommand({
  name: 'context use',
  about: 'Choose the cluster that commands on this machine are about.',
  details: '--context, --addr, --data-dir and their environment variables come before it.',
  examples: ['hivemind context use prod', 'hivemind context use --local'],
  operands: [{ name: 'NAME', about: 'Name of the context.', optional: true }],
  options: { local: { kind: 'flag', about: 'Use the agent of this machine again.' } },
  async run ({ operands: [name], options: { local } }, { io: { env }, output }) {
    if (local === (name !== undefined)) throw usageError('expected the name of a context, or --local')
    const current = name === undefined ? null : contextNamed(env, name).name
    changeContexts(env, ({ contexts }) => ({ current, contexts }))
    output.show({
      kind: 'ContextUsed', item: { name: current },
      text: () => `commands use ${current ?? 'the agent of this machine'}`
    })
    return EXIT.ok
  }
})

export const contextRemove = defineCommand({
  name: 'context remove',
  about: 'Forget a cluster elsewhere, and the access token for it.',
  details: 'The token stays valid until it expires or is revoked: hivemind access-token revoke.',
  examples: ['hivemind context remove prod'],
  operands: [{ name: 'NAME', about: 'Name of the context.' }],
  options: {},
  async run ({ operands: [name = ''] }, { io: { env }, output }) {
    contextNamed(env, name)
    changeContexts(env, ({ current, contexts: { [name]: _removed, ...contexts } }) =>
      ({ current: current === name ? null : current, contexts }))
    output.show({ kind: 'ContextRemoved', item: { name }, text: () => `removed ${name}` })
    return EXIT.ok
  }
})
