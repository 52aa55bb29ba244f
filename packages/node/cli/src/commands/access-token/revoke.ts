/** `hivemind access-token revoke NAME`. */
import type { Client } from '@hivemind/api'
import { EXIT, type ExitCode } from '@hivemind/base'
import { type Context, defineCommand, usageError } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'

export const accessTokenRevoke = defineCommand({
  name: 'access-token revoke',
  about: 'Revoke an access token at once, or all tokens and login links of a person.',
  examples: ['hivemind access-token revoke ann-laptop', 'hivemind access-token revoke --person ann'],
  operands: [{ name: 'NAME', about: 'Name of the token.', optional: true }],
  options: {
    person: { kind: 'text', value: 'NAME', about: 'End all sessions of this person, who may sign in again.' },
    reason: reasonOption
  },
  async run ({ operands: [name], options: { person, reason } }, context) {
    if ((name === undefined) === (person === undefined)) throw usageError('expected the name of a token, or --person')
    if (person !== undefined) return await revokeAll(context, person, reason)
    const client = await context.client()
    const params = { name: `access-token/${name}` }
    showWritten(context, await client.call('resource-remove', { params, query: reasonOf(reason) }), `revoked ${name}`)
    return EXIT.ok
  }
})

async function revokeAll (context: Context, person: string, reason: string | undefined): Promise<ExitCode> {
  const client = await context.client()
  await client.call('resource-show', { params: { name: `person/${person}` } })
  const names = await revokeTokensOf(client, person, reason)
  context.output.show({
    kind: 'SessionsEnded', item: { person, tokens: names },
    text: () => names.length === 0 ? `${person} was not signed in` : `revoked ${names.join(', ')}`
  })
  return EXIT.ok
}

/** Revoke the tokens of a person; the caller's own last, since the others need it. @returns their names */
export async function revokeTokensOf (client: Client, person: string, reason: string | undefined): Promise<string[]> {
  const { items } = await client.call('resource-list', { query: { kind: 'access-token' } })
  const tokens = items.filter(({ definition }) => definition['owner'] === person)
  const own = tokens.length < 2 ? undefined : (await client.call('access-show')).item.token?.name
  for (const { id } of tokens.toSorted((one, other) => Number(one.name === own) - Number(other.name === own)))
    await client.call('resource-remove', { params: { name: id }, query: reasonOf(reason) })
  return tokens.map(({ name }) => name)
}
