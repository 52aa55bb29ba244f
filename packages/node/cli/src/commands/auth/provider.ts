/** `hivemind auth provider`. */
import { EXIT, HivemindError } from '@hivemind/base'
import { chosen, defineCommand, usageError } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'

const NAME = 'sign-on-provider'

export const authProvider = defineCommand({
  name: 'auth provider',
  about: 'Let people sign in with an OpenID provider, whose groups give them a permission here.',
  details: 'Register a public client with the device authorization grant at the provider. Its tokens must have a ' +
    'claim with the groups of the person. People then sign in with "hivemind auth login --sso", for 12 hours. ' +
    'Running it again replaces the provider with all its groups and options.',
  examples: [
    'hivemind auth provider https://id.example.org --client-id hivemind --groups admins=admin,ops=operator'
  ],
  operands: [{ name: 'ISSUER', about: 'URL of the provider.' }],
  options: {
    'client-id': { kind: 'text', value: 'ID', default: 'hivemind', about: 'ID of the client at the provider.' },
    groups: {
      kind: 'text', value: 'GROUP=PERMISSION', repeats: ',', about: 'Permissions of groups, separated by commas.'
    },
    claim: { kind: 'text', value: 'NAME', default: 'groups', about: 'The claim with the groups.' },
    scope: { kind: 'text', value: 'TEXT', default: 'openid profile groups', about: 'What to ask the provider for.' },
    reason: reasonOption
  },
  async run ({ operands: [issuer = ''], options: { 'client-id': clientId, groups, claim, scope, reason } }, context) {
    if (!URL.canParse(issuer) || !/^https?:/.test(issuer)) throw usageError(`"${issuer}" is no URL of a provider`)
    const definition = { issuer, clientId, scope, claim, groups: groupsIn(groups) }
    const client = await context.client()
    const sentence = `people of ${issuer} can sign in with: hivemind auth login --sso`
    try {
      const before = await client.call('resource-show', { params: { name: `access-token/${NAME}` } })
      const changed = { params: { name: `access-token/${NAME}` }, body: { definition, ...reasonOf(reason) } }
      showWritten(context, await client.call('resource-change', changed), sentence)
      const lost = Object.entries(Object(before.item.definition['groups']) as Record<string, string>)
        .filter(([group]) => !Object.hasOwn(definition.groups, group)).map(pair => pair.join('='))
      if (lost.length > 0) context.progress.print(`warning: these groups cannot sign in any more: ${lost.join()}`)
    } catch (error) {
      if (!(error instanceof HivemindError) || error.code !== 'HIVE_NOT_FOUND') throw error
      const body = { kind: 'access-token', name: NAME, definition, tags: {}, parent: '', keys: [], ...reasonOf(reason) }
      showWritten(context, await client.call('resource-create', { body }), sentence)
    }
    return EXIT.ok
  }
})

/** @throws {HivemindError} HIVE_CLI_USAGE */
function groupsIn (text = ''): Record<string, string> {
  const pairs = text.split(',').filter(pair => pair.trim() !== '').map(pair => pair.split('='))
  if (pairs.length === 0 || pairs.some(pair => pair.length !== 2))
    throw usageError('--groups must have groups and their permissions', 'Such as --groups admins=admin,ops=operator.')
  return Object.fromEntries(pairs.map(([group = '', permission = '']) =>
    [group.trim(), chosen(`the permission of ${group}`, permission, ['viewer', 'operator', 'admin'])]))
}
