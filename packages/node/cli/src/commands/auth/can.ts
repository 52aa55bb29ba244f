/** `hivemind auth whoami` and `hivemind auth can VERB OBJECT`. */
import { type CallerAccess, type Client, PATHS, type RouteName } from '@hivemind/api'
import { BUILT_IN_COMMANDS, EXIT, type HivemindError } from '@hivemind/base'
import { permissionText } from '@hivemind/catalogue'
import { type AnyCommand, type Context, defineCommand, usageError } from '@hivemind/command'
import { ageText, fields, showReply } from '@hivemind/command/output'
import { commandsUnder } from '../../framework/catalogue.ts'
import { allTeamCommands } from '../../framework/roles/team-commands.ts'
import { scopeText } from '../access-token/scope.ts'

export const authWhoami = defineCommand({
  name: 'auth whoami',
  about: 'Show who you are for the cluster, and with which permission.',
  examples: ['hivemind auth whoami', 'hivemind auth whoami --context prod'],
  operands: [],
  options: {},
  async run (_given, context) {
    const reply = await (await context.client()).call('access-show')
    const { actor, permission, scope, token, node, votes } = reply.item
    showReply(context, reply, style => fields(style, [
      ['actor', actor], ['permission', permission ?? 'none'],
      ...scope === undefined ? [] : [['scope', scopeText(scope)] as const],
      ['token', token === null ? '-' : `${token.name}, ${permits(token)}expires ${ageText(style, token.expiresAt)}`],
      ['node', votes ? `${node}, a voter` : `${node}, which does not vote: with a token, a voter does what it may not`]
    ]))
    return EXIT.ok
  }
})

const permits = ({ permission }: NonNullable<CallerAccess['token']>): string =>
  permission === undefined ? '' : `${permission ?? 'not valid'}, `

export const authCan = defineCommand({
  name: 'auth can',
  about: 'Say whether you may do something, and why.',
  details: 'VERB and OBJECT are those of a command, such as "remove node" for "hivemind node remove"; or the object ' +
    'is a kind of resources. Exit code 0 for yes, 4 for no. Nothing is changed.',
  examples: ['hivemind auth can remove node', 'hivemind auth can add user', 'hivemind auth can enable role'],
  operands: [
    { name: 'VERB', about: 'What to do, such as add, remove or enable.' },
    { name: 'OBJECT', about: 'With what, such as node, role or user.' }
  ],
  options: {},
  async run ({ operands: [verb = '', object = ''] }, context) {
    const command = await roleCommand(verb.toLowerCase(), object.toLowerCase(), context)
    const query = command === undefined ? routeOf(verb.toLowerCase(), object.toLowerCase()) : queryOf(command)
    const client: Client = await context.client()
    const reply = await client.call('access-show', { query }).catch(async (error: unknown) => {
      // Agents of 0.1.1 know no permissions of asks, and let operators send all.
      if (!('needs' in query) || (error as HivemindError).code !== 'HIVE_API_BAD_REQUEST') throw error
      return await client.call('access-show', { query: { route: query.route } })
    })
    const decision = (command && scopedDecision(command, reply.item)) ?? reply.item.decision
    const { allowed, reason } = decision ?? { allowed: false, reason: 'the agent did not decide' }
    const note = allowed && command?.permission?.stricter !== undefined
      ? `\npermission: ${permissionText(command.permission)}`
      : ''
    const item = { ...reply.item, decision }
    showReply(context, { ...reply, item }, () => `${allowed ? 'yes' : 'no'}: ${reason}${note}`)
    return allowed ? EXIT.ok : EXIT.permission
  }
})

/** What a deployer may ask follows from the command's declaration and the token's grants. Null for other callers. */
function scopedDecision ({ name, permission }: AnyCommand, { actor, scope }: CallerAccess): CallerAccess['decision'] {
  if (scope === undefined) return null
  if (permission?.scoped === undefined) return { allowed: false, reason: `${name} is closed to deployers` }
  const { grant } = permission.scoped
  return grant === undefined || scope.grants.includes(grant)
    ? { allowed: true, reason: `${actor} may for the applications ${scope.apps.join(', ')}` }
    : { allowed: false, reason: `${actor} lacks the grant ${grant}` }
}

/** The command of these words, if a role answers it. That of a team comes first, as when it is run. */
async function roleCommand (verb: string, object: string, context: Context): Promise<AnyCommand | undefined> {
  const team = BUILT_IN_COMMANDS.includes(object) ? [] : await allTeamCommands(context.globals, context.io)
  return [...team, ...await commandsUnder(object)]
    .find(({ name, role, permission }) => name === `${object} ${verb}` && (role ?? permission) !== undefined)
}

function queryOf ({ permission }: AnyCommand) {
  if (permission === undefined) return { route: 'role-ask' } as const
  const { role, needs, ownNode = false } = permission
  if (needs === 'viewer') return { route: 'role-look' } as const
  return { route: 'role-ask', role, needs, ownNode: `${ownNode}` } as const
}

/** Nouns of commands whose routes have another one. */
const NOUNS: Readonly<Record<string, string>> = {
  node: 'member', voter: 'control-plane', cp: 'control-plane', setting: 'config'
}
/** Verbs of commands whose routes have another one. */
const VERBS: Readonly<Record<string, readonly string[]>> = {
  run: ['add'], start: ['want'], stop: ['want'], restart: ['want'], resume: ['pause'], create: ['add'],
  delete: ['remove'],
  read: ['list'], show: ['list'], get: ['list'], export: ['read'], change: ['set'], revoke: ['remove']
}
const OF_RESOURCES: ReadonlyArray<readonly [route: RouteName, verbs: readonly string[]]> = [
  ['resource-list', ['list', 'show', 'get', 'read']], ['resource-create', ['create', 'add']],
  ['resource-change', ['change', 'set', 'update']], ['resource-remove', ['remove', 'delete', 'revoke']]
]

/** @throws {HivemindError} HIVE_CLI_USAGE for a verb that the object does not have */
export function routeOf (verb: string, object: string): { readonly route: RouteName, readonly kind?: string } {
  const noun = NOUNS[object] ?? object
  const names = [verb, ...VERBS[verb] ?? []].map(one => `${noun}-${one}`)
  const route = names.find(name => Object.hasOwn(PATHS, name))
  if (route !== undefined) return { route: route as RouteName }
  const known = Object.keys(PATHS).filter(name => name.startsWith(`${noun}-`)).map(name => name.slice(noun.length + 1))
  const [ofResource] = OF_RESOURCES.find(([, verbs]) => verbs.includes(verb)) ?? []
  if (ofResource !== undefined && known.length === 0) return { route: ofResource, kind: object }
  const verbs = known.length > 0 ? known : OF_RESOURCES.map(([, [first = '']]) => first)
  throw usageError(`"${verb}" is no verb of "${object}"`, `Verbs: ${verbs.join(', ')}.`)
}
