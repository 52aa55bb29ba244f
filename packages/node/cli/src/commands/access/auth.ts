/** `hivemind auth`: signs in and out, tells what the caller may do, and sets the provider for single sign-on. */

import type { CallerAccess, Client } from '@hivemind/api'
import { parseLoginLink, readAccessToken, readLogin } from '@hivemind/api/internal'
import { EXIT, HivemindError } from '@hivemind/base'
import { permissionText } from '@hivemind/catalogue'
import { type AnyCommand, type Context, chosen, defineCommand, keepToken, usageError } from '@hivemind/command'
import { readSecretValue } from '@hivemind/command/input'
import { ageText, fields, reasonOf, reasonOption, showReply, showWritten } from '@hivemind/command/output'
import { routeOf } from '../../access/command-routes.ts'
import { scopeText } from '../../access/permissions.ts'
import { signIn, signOn } from '../../access/sign-in.ts'
import { warningOf } from '../../warning-types.ts'

export const authLogin = defineCommand({
  name: 'auth login',
  about: 'Sign in to an agent with a login link or an access token.',
  details:
    'You must sign in to use a context, or to change the cluster from a node that does not vote. Without a link, a ' +
    'token is read from --file, from stdin, or from a prompt that does not show it. The token is stored in ' +
    '~/.hivemind for this agent. Anyone who controls this machine can read it, so sign out when you are done.',
  examples: [
    "hivemind auth login 'https://10.0.0.1:7443/#hml_ann....'",
    'hivemind auth login --sso',
    'hivemind auth login',
    'hivemind auth login --file token'
  ],
  operands: [{ name: 'LINK', about: 'A login link, in quotes: hivemind person link NAME.', optional: true }],
  options: {
    file: { kind: 'text', short: 'f', value: 'FILE', about: 'File with an access token; - for stdin.' },
    sso: { kind: 'flag', about: "Sign in with the cluster's OpenID provider (SSO)." }
  },
  async run({ operands: [link], options: { file, sso } }, context) {
    const {
      location,
      io: { env },
      output
    } = context
    if (sso && (link !== undefined || file !== undefined)) throw usageError('--sso takes neither a link nor a file')
    const token = sso
      ? await signOn(context)
      : link === undefined
        ? await readToken(context, file)
        : await tokenFor(context, link)
    keepToken(location, token, env)
    const name = readAccessToken(token)?.name ?? ''
    const text = `signed in to ${location.addr} with the token ${name}`
    output.show({ kind: 'TokenKept', item: { name, addr: location.addr }, text: () => text })
    return EXIT.ok
  }
})

async function readToken(context: Context, file: string | undefined): Promise<string> {
  const token = (await readSecretValue(context, file, 'the token')).toString().trim()
  if (readAccessToken(token) !== null) return token
  throw usageError('this is not an access token: access tokens start with hma_', 'Copy the whole token again.')
}

/** Exchange the login in a link for a token. The address in the link is ignored in favour of the current agent. */
async function tokenFor(context: Context, link: string): Promise<string> {
  const login = readLogin(link) === null ? parseLoginLink(link).login : link.trim()
  return (await signIn(await context.client(), login)).token
}

export const authWhoami = defineCommand({
  name: 'auth whoami',
  about: 'Show your identity and permission in the cluster.',
  examples: ['hivemind auth whoami', 'hivemind auth whoami --context prod'],
  operands: [],
  options: {},
  async run(_given, context) {
    const reply = await (await context.client()).call('access-show')
    const { actor, permission, scope, token, node, votes } = reply.item
    showReply(context, reply, style =>
      fields(style, [
        ['actor', actor],
        ['permission', permission ?? 'none'],
        ...(scope === undefined ? [] : [['scope', scopeText(scope)] as const]),
        ['token', token === null ? '-' : `${token.name}, ${permits(token)}expires ${ageText(style, token.expiresAt)}`],
        [
          'node',
          votes
            ? `${node}, a voter`
            : `${node}, which does not vote: with a token, it forwards restricted requests to a voter`
        ]
      ])
    )
    return EXIT.ok
  }
})

const permits = ({ permission }: NonNullable<CallerAccess['token']>): string =>
  permission === undefined ? '' : `${permission ?? 'not valid'}, `

export const authCan = defineCommand({
  name: 'auth can',
  about: 'Check whether you are allowed to do something, and show why.',
  details:
    'VERB and OBJECT come from a command, such as "remove node" for "hivemind node remove"; OBJECT can also be a ' +
    'resource kind. Exit code 0 for yes, 4 for no. Nothing is changed.',
  examples: ['hivemind auth can remove node', 'hivemind auth can add user', 'hivemind auth can enable role'],
  operands: [
    { name: 'VERB', about: 'What to do, such as add, remove or enable.' },
    { name: 'OBJECT', about: 'Object of the action, such as node, role or user.' }
  ],
  options: {},
  async run({ operands: [verb = '', object = ''] }, context) {
    const command = await roleCommand(verb.toLowerCase(), object.toLowerCase(), context)
    const query = command === undefined ? routeOf(verb.toLowerCase(), object.toLowerCase()) : queryOf(command)
    const client: Client = await context.client()
    const reply = await client.call('access-show', { query })
    const decision = (command && scopedDecision(command, reply.item)) ?? reply.item.decision
    const { allowed, reason } = decision ?? { allowed: false, reason: 'the agent returned no decision' }
    const note =
      allowed && command?.permission?.stricter !== undefined
        ? `\npermission: ${permissionText(command.permission)}`
        : ''
    const item = { ...reply.item, decision }
    showReply(context, { ...reply, item }, () => `${allowed ? 'yes' : 'no'}: ${reason}${note}`)
    return allowed ? EXIT.ok : EXIT.permission
  }
})

/** What a deployer may ask follows from the command's declaration and the token's grants. Null for other callers. */
function scopedDecision({ name, permission }: AnyCommand, { actor, scope }: CallerAccess): CallerAccess['decision'] {
  if (scope === undefined) return null
  if (permission?.scoped === undefined) return { allowed: false, reason: `${name} is closed to deployers` }
  const { grant } = permission.scoped
  return grant === undefined || scope.grants.includes(grant)
    ? { allowed: true, reason: `${actor} may for the applications ${scope.apps.join(', ')}` }
    : { allowed: false, reason: `${actor} lacks the grant ${grant}` }
}

/** Find the command with these words, if a role answers it. A team's command wins, as it does when it is run. */
async function roleCommand(verb: string, object: string, context: Context): Promise<AnyCommand | undefined> {
  return (await context.program.commandsUnder(object, context)).find(
    ({ name, role, permission }) => name === `${object} ${verb}` && (role ?? permission) !== undefined
  )
}

function queryOf({ permission }: AnyCommand) {
  if (permission === undefined) return { route: 'role-ask' } as const
  const { role, needs, ownNode = false } = permission
  if (needs === 'viewer') return { route: 'role-look' } as const
  return { route: 'role-ask', role, needs, ownNode: `${ownNode}` } as const
}

const PROVIDER_RESOURCE = 'sign-on-provider'

export const authProvider = defineCommand({
  name: 'auth provider',
  about: 'Set up single sign-on (SSO) with an OpenID Connect provider, and map its groups to permissions.',
  details:
    'Register a public client with the device authorization grant at the provider. Its tokens must have a ' +
    'claim that lists the groups of each user. People then sign in with "hivemind auth login --sso", for 12 hours. ' +
    'Running the command again replaces the provider with all its groups and options.',
  examples: ['hivemind auth provider https://id.example.org --client-id hivemind --groups admins=admin,ops=operator'],
  operands: [{ name: 'ISSUER', about: 'URL of the provider.' }],
  options: {
    'client-id': { kind: 'text', value: 'ID', default: 'hivemind', about: 'ID of the client at the provider.' },
    groups: {
      kind: 'text',
      value: 'GROUP=PERMISSION',
      repeats: ',',
      about: 'Permissions of groups, separated by commas.'
    },
    claim: { kind: 'text', value: 'NAME', default: 'groups', about: 'Name of the claim that lists the groups.' },
    scope: { kind: 'text', value: 'TEXT', default: 'openid profile groups', about: 'OAuth scopes to request.' },
    reason: reasonOption
  },
  async run({ operands: [issuer = ''], options: { 'client-id': clientId, groups, claim, scope, reason } }, context) {
    if (!URL.canParse(issuer) || !/^https?:/.test(issuer)) throw usageError(`"${issuer}" is not a provider URL`)
    const definition = { issuer, clientId, scope, claim, groups: groupsIn(groups) }
    const client = await context.client()
    const sentence = `users of ${issuer} can sign in with: hivemind auth login --sso`
    try {
      const before = await client.call('resource-show', { params: { name: `access-token/${PROVIDER_RESOURCE}` } })
      const changed = {
        params: { name: `access-token/${PROVIDER_RESOURCE}` },
        body: { definition, ...reasonOf(reason) }
      }
      showWritten(context, await client.call('resource-change', changed), sentence)
      const lost = Object.entries(Object(before.item.definition['groups']) as Record<string, string>)
        .filter(([group]) => !Object.hasOwn(definition.groups, group))
        .map(pair => pair.join('='))
      if (lost.length > 0)
        context.progress.warn(warningOf('access-ends', `these groups cannot sign in any more: ${lost.join()}`))
    } catch (error) {
      if (!(error instanceof HivemindError) || error.code !== 'HIVE_NOT_FOUND') throw error
      const body = {
        kind: 'access-token',
        name: PROVIDER_RESOURCE,
        definition,
        tags: {},
        parent: '',
        keys: [],
        ...reasonOf(reason)
      }
      showWritten(context, await client.call('resource-create', { body }), sentence)
    }
    return EXIT.ok
  }
})

/** @throws {HivemindError} HIVE_CLI_USAGE */
function groupsIn(text = ''): Record<string, string> {
  const pairs = text
    .split(',')
    .filter(pair => pair.trim() !== '')
    .map(pair => pair.split('='))
  if (pairs.length === 0 || pairs.some(pair => pair.length !== 2))
    throw usageError('--groups must list groups and their permissions', 'Such as --groups admins=admin,ops=operator.')
  return Object.fromEntries(
    pairs.map(([group = '', permission = '']) => [
      group.trim(),
      chosen(`the permission of ${group}`, permission, ['viewer', 'operator', 'admin'])
    ])
  )
}

export const authLogout = defineCommand({
  name: 'auth logout',
  about: 'Forget the access token for this agent. To invalidate it everywhere, revoke it.',
  examples: ['hivemind auth logout'],
  operands: [],
  options: {},
  async run(_given, context) {
    const had = keepToken(context.location, null, context.io.env)
    const text = had ? 'signed out' : 'there was no token for this agent'
    context.output.show({ kind: 'TokenForgotten', item: { forgotten: had }, text: () => text })
    return EXIT.ok
  }
})
