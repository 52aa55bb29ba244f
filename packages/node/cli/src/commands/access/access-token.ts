/** `hivemind access-token`: creates, lists and revokes access tokens. Each is a resource that holds only a hash. */
import type { Client } from '@hivemind/api'
import { newAccessToken } from '@hivemind/api/internal'
import {
  EXIT,
  type ExitCode,
  hostBitsFlaw,
  parseRange,
  readEventTypes,
  readScope,
  type TokenScope,
  type Warning
} from '@hivemind/base'
import { type Context, chosen, defineCommand, usageError } from '@hivemind/command'
import {
  ageText,
  formatDuration,
  reasonOf,
  reasonOption,
  renderTable,
  resultOf,
  showOrWatch,
  showReply,
  showWritten
} from '@hivemind/command/output'
import { findLeftovers, printLeftovers } from '../../access/leftovers.ts'
import {
  eventsIn,
  eventsOption,
  revokeTokensOf,
  scopeIn,
  scopeOptions,
  scopeText,
  tokenPermissionOption
} from '../../access/permissions.ts'
import { ROLE_CLIENTS } from '../../generated/role-clients.ts'

/** Addresses and networks, separated by commas. @throws {HivemindError} HIVE_CLI_USAGE */
function networksIn(text: string): string[] {
  const networks = text.split(',').map(one => one.trim())
  const wrong = networks.find(network => parseRange(network) === null)
  if (wrong !== undefined)
    throw usageError(`--from contains "${wrong}", expected a network such as 10.0.9.0/24, or an address`)
  const flaw = hostBitsFlaw(networks)
  if (flaw !== null) throw usageError(`--from: ${flaw}`)
  return networks
}

/** @returns warnings @throws {HivemindError} if the cluster cannot enforce the scope */
async function checkScope(context: Context, scope: TokenScope): Promise<readonly Warning[]> {
  const checks = await ROLE_CLIENTS.extensionsOf('access-token create --apps')
  return (await Promise.all(checks.map(async check => await check(context, scope)))).flat()
}

const NAME = /^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$/

async function undeclaredHints(client: Client, types: readonly string[]): Promise<readonly string[]> {
  const { items } = await client.call('event-type-list', {})
  return types
    .filter(type => !items.some(declared => declared.type === type))
    .map(type => `no role declares the event type "${type}"; check its spelling with: hivemind event-type list`)
}

export const accessTokenCreate = defineCommand({
  name: 'access-token create',
  about: 'Create an access token that lets a person or program use the cluster remotely.',
  details:
    'The token is shown only once, as the only output on stdout; the cluster stores a hash of it. With ' +
    "--person it is limited to that person's permission, and becomes invalid when the person is removed.",
  examples: [
    'hivemind access-token create ann-laptop --person ann --permission admin',
    'hivemind access-token create ci --permission operator --ttl 30d > token',
    "hivemind access-token create previews --permission deployer --apps 'shop-pr-*' --hosts '*.pr.example.com'",
    'hivemind access-token create web --events customer.signed-up'
  ],
  operands: [{ name: 'NAME', about: 'Name of the token: lower-case letters, digits, dots and dashes.' }],
  options: {
    person: { kind: 'text', value: 'NAME', about: 'Owner of the token; omit it for a program (service account).' },
    permission: tokenPermissionOption,
    ...scopeOptions,
    events: eventsOption,
    from: {
      kind: 'text',
      value: 'NETWORKS',
      repeats: ',',
      about: 'Networks that may use the token, such as 10.0.9.0/24,192.0.2.7. The default is everywhere.'
    },
    ttl: {
      kind: 'duration',
      value: 'TIME',
      plain: 's',
      default: '90d',
      minimum: 1_000,
      about: 'Time until it expires.'
    },
    reason: reasonOption
  },
  async run({ operands: [name = ''], options }, context) {
    if (!NAME.test(name))
      throw usageError(`the name is "${name}", expected lower-case letters, digits, dots and dashes, like ann-laptop`)
    const { person: owner = '', ttl, reason } = options
    const permission = chosen('--permission', options.permission, tokenPermissionOption.choices)
    const events = eventsIn(permission, options.events)
    const scope = scopeIn(permission, options)
    if ((scope ?? events) !== undefined && owner !== '')
      throw usageError(
        `a ${permission} token has its own permissions: remove --person, and name the token after its user`
      )
    const client = await context.client()
    const warnings = scope === undefined ? [] : await checkScope(context, scope)
    const hints = events === undefined ? [] : await undeclaredHints(client, events)
    const limits = {
      ...(scope && { scope: { ...scope, apps: [...scope.apps], hosts: [...scope.hosts], grants: [...scope.grants] } }),
      ...(events && { events })
    }
    if (owner !== '') await client.call('resource-show', { params: { name: `person/${owner}` } })
    const { text, hash } = newAccessToken(name)
    const from = options.from === undefined ? {} : { from: networksIn(options.from) }
    const definition = { hash, permission, owner, expiresAt: Date.now() + ttl, ...from, ...limits }
    const body = { kind: 'access-token', name, definition, tags: {}, parent: '', keys: [], ...reasonOf(reason) }
    const reply = await client.call('resource-create', { body })
    const { index, txid } = reply.item
    const item = { token: text, name, permission, person: owner, expiresAt: definition.expiresAt, index, txid }
    showReply(context, { ...reply, kind: 'AccessTokenCreated', item: { ...item, ...limits } }, () => text)
    const limitText = scope === undefined ? events && `events ${events.join()}` : scopeText(scope)
    const rights = limitText === undefined ? permission : `${permission} (${limitText})`
    if (context.output.form === 'table')
      context.progress.hint(`${name}: ${rights}, ${formatDuration(ttl)}; it is not shown again`)
    for (const warning of warnings) context.progress.warn(warning)
    for (const hint of hints) context.progress.hint(hint)
    return EXIT.ok
  }
})

const permissionCell = (permission: string, names: readonly string[] | null): string =>
  names === null ? permission : `${permission} of ${names.join()}`

export const accessTokenList = defineCommand({
  name: 'access-token list',
  about: 'List access tokens, without their secrets.',
  examples: ['hivemind access-token list'],
  operands: [],
  options: {},
  watches: true,
  async run(_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('resource-list', { query: { kind: 'access-token' } })
      // Others are logins that nobody has used yet, and the provider for single sign-on.
      const tokens = reply.items.filter(({ definition }) => definition['hash'] !== undefined)
      const items = tokens.map(
        ({ name, createdAt, definition: { permission, scope, events, owner, expiresAt, usedOn, from } }) => ({
          name,
          permission: String(permission),
          scope: readScope(scope),
          events: readEventTypes(events),
          person: String(owner ?? ''),
          createdAt,
          expiresAt: new Date(Number(expiresAt)).toISOString(),
          usedOn: usedOn === undefined ? null : String(usedOn),
          from: Array.isArray(from) ? from.map(String) : []
        })
      )
      return resultOf({ ...reply, kind: 'AccessTokenList', items }, style =>
        renderTable(
          {
            columns: ['NAME', 'PERMISSION', 'PERSON', 'EXPIRES', 'LAST USED', 'FROM'].map(title => ({ title })),
            rows: items.map(({ name, permission, scope, events, person, expiresAt, usedOn, from }) => [
              name,
              permissionCell(permission, scope?.apps ?? events),
              person || '-',
              ageText(style, expiresAt),
              usedOn ?? '-',
              from.join(',') || 'anywhere'
            ]),
            empty: 'no access tokens; create one with: hivemind access-token create NAME'
          },
          style
        )
      )
    })
  }
})

export const accessTokenRevoke = defineCommand({
  name: 'access-token revoke',
  about: 'Revoke an access token at once, or all tokens and login links of a person.',
  details:
    'The command then lists anything created with the token that is still in use, such as releases and stored ' +
    'variables, with the commands to remove them after a leak. It does not remove them itself.',
  examples: ['hivemind access-token revoke ann-laptop', 'hivemind access-token revoke --person ann'],
  operands: [{ name: 'NAME', about: 'Name of the token.', optional: true }],
  options: {
    person: { kind: 'text', value: 'NAME', about: 'End all sessions of this person, who may sign in again.' },
    reason: reasonOption
  },
  async run({ operands: [name], options: { person, reason } }, context) {
    if ((name === undefined) === (person === undefined)) throw usageError('expected the name of a token, or --person')
    if (person !== undefined) return await revokeAll(context, person, reason)
    const client = await context.client()
    const params = { name: `access-token/${name}` }
    const { item: token } = await client.call('resource-show', { params })
    const reply = await client.call('resource-remove', { params, query: reasonOf(reason) })
    const report = await findLeftovers(client, token)
    const item = { ...reply.item, leftovers: report.leftovers }
    showWritten(context, { ...reply, item }, `revoked ${name}`)
    printLeftovers(context, report)
    return EXIT.ok
  }
})

async function revokeAll(context: Context, person: string, reason: string | undefined): Promise<ExitCode> {
  const client = await context.client()
  const { item: subject } = await client.call('resource-show', { params: { name: `person/${person}` } })
  const names = await revokeTokensOf(client, person, reason)
  const report = await findLeftovers(client, subject)
  context.output.show({
    kind: 'SessionsEnded',
    item: { person, tokens: names, leftovers: report.leftovers },
    text: () => (names.length === 0 ? `${person} was not signed in` : `revoked ${names.join(', ')}`)
  })
  printLeftovers(context, report)
  return EXIT.ok
}
