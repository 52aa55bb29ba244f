/**
 * `hivemind person`: manages the people who may use the cluster, and makes their login links. A link works once, within
 * ten minutes.
 */
import { randomBytes } from 'node:crypto'
import type { Client } from '@hivemind/api'
import { loginLink, newLogin } from '@hivemind/api/internal'
import { EXIT, HivemindError } from '@hivemind/base'
import { type Context, defineCommand, usageError } from '@hivemind/command'
import { reasonOf, reasonOption, renderTable, resultOf, showOrWatch, showWritten } from '@hivemind/command/output'
import { findLeftovers, printLeftovers } from '../../access/leftovers.ts'
import { permissionIn, permissionOption } from '../../access/permissions.ts'

const VALID_MS = 10 * 60_000

const tokenTtlOption = {
  kind: 'duration',
  value: 'TIME',
  plain: 's',
  default: '90d',
  minimum: 1_000,
  about: 'How long the person stays signed in.'
} as const

interface Login {
  /** With the address of the agent, or only the login when its HTTPS port is off. */
  readonly link: string
  readonly linkExpiresAt: string
}

/** @param tokenMs - how long the token will be valid that the person gets */
async function createLogin(client: Client, person: string, permission: string, tokenMs: number): Promise<Login> {
  await removeExpired(client, person)
  const plain =
    person
      .toLowerCase()
      .replace(/[^a-z0-9-]+/g, '-')
      .replace(/^-+|-+$/g, '')
      .slice(0, 40) || 'person'
  const name = `${plain}-${randomBytes(3).toString('hex')}`
  const { text, hash } = newLogin(name)
  const expiresAt = Date.now() + VALID_MS
  const definition = { login: hash, permission, owner: person, expiresAt, tokenMs }
  const body = { kind: 'access-token', name, definition, tags: {}, parent: '', keys: [] }
  await client.call('resource-create', { body })
  const {
    item: { url, pin, problem }
  } = await client.call('https-show')
  const link = url === '' || problem !== '' ? text : loginLink(url, text, pin)
  return { link, linkExpiresAt: new Date(expiresAt).toISOString() }
}

/** Remove the login links of a person that have expired unused. */
async function removeExpired(client: Client, person: string): Promise<void> {
  const { items } = await client.call('resource-list', { query: { kind: 'access-token' } })
  const old = items.filter(
    ({ definition: { login, owner, expiresAt } }) =>
      login !== undefined && owner === person && Number(expiresAt) < Date.now()
  )
  for (const { id } of old) {
    await client.call('resource-remove', { params: { name: id } }).catch(error => {
      if (!(error instanceof HivemindError)) throw error // Somebody else removed it.
    })
  }
}

/** Say what to do with the link, which is the last line of the output. */
function explainLogin({ progress, output }: Pick<Context, 'progress' | 'output'>, { link }: Login): void {
  if (output.form !== 'table') return
  progress.hint(
    link.startsWith('https://')
      ? `single use, valid for 10 minutes: hivemind context add NAME '${link.split('#')[0]}#...'`
      : 'single use, valid for 10 minutes, with "hivemind auth login" on any node. ' +
          'For links that work elsewhere: hivemind agent https on'
  )
}

export const personAdd = defineCommand({
  name: 'person add',
  about: 'Add a person who may use the cluster from anywhere, and print a login link.',
  details:
    'The link works once, and expires after ten minutes. It gives the person an access token. To create a new link: ' +
    "hivemind person link NAME. On a voter, root and the agent's account need no link or token.",
  examples: ['hivemind person add ann --admin', 'hivemind person add otto --permission operator'],
  operands: [{ name: 'NAME', about: 'Name of the person.' }],
  options: {
    permission: permissionOption,
    admin: { kind: 'flag', about: 'Same as --permission admin.' },
    ttl: tokenTtlOption,
    reason: reasonOption
  },
  async run({ operands: [name = ''], options: { permission: text, admin, ttl, reason } }, context) {
    if (admin && text !== permissionOption.default && text !== 'admin')
      throw usageError(`--admin and --permission ${text} contradict each other`)
    const permission = admin ? 'admin' : permissionIn(text)
    const client = await context.client()
    const body = {
      kind: 'person',
      name,
      definition: { permission },
      tags: {},
      parent: '',
      keys: [],
      ...reasonOf(reason)
    }
    const reply = await client.call('resource-create', { body })
    const login = await createLogin(client, name, permission, ttl)
    const item = { ...reply.item, ...login }
    showWritten(context, { ...reply, item }, `added ${name}, ${permission}`)
    if (context.output.form === 'table') context.output.write(`${login.link}\n`)
    explainLogin(context, login)
    return EXIT.ok
  }
})

const { default: _viewer, ...requiredPermissionOption } = permissionOption

export const personChange = defineCommand({
  name: 'person change',
  about: 'Change the permission of a person.',
  details:
    "A lower permission applies to the person's existing tokens immediately. A higher permission requires a new " +
    'token: hivemind person link NAME.',
  examples: ['hivemind person change ann --permission viewer'],
  operands: [{ name: 'NAME', about: 'Name of the person.' }],
  options: { permission: requiredPermissionOption, reason: reasonOption },
  async run({ operands: [name = ''], options: { permission: text, reason } }, context) {
    if (text === undefined) throw usageError('--permission is missing: viewer, operator or admin')
    const permission = permissionIn(text)
    const client = await context.client()
    const params = { name: `person/${name}` }
    const {
      item: { definition, version }
    } = await client.call('resource-show', { params })
    const body = { definition: { ...definition, permission }, version, ...reasonOf(reason) }
    const reply = await client.call('resource-change', { params, body })
    showWritten(context, reply, `changed ${name} from ${String(definition['permission'])} to ${permission}`)
    if ('subject' in definition)
      context.progress.hint(
        "The next single sign-on resets the permission from the person's groups at the provider, so change those too."
      )
    return EXIT.ok
  }
})

export const personLink = defineCommand({
  name: 'person link',
  about: 'Create a single-use login link for a person, valid for ten minutes.',
  details:
    'The person opens it with "hivemind context add" on a machine without an agent, or with "hivemind auth ' +
    'login" on a node, and gets an access token with their own permission.',
  examples: ['hivemind person link ann'],
  operands: [{ name: 'NAME', about: 'Name of the person.' }],
  options: { ttl: tokenTtlOption },
  async run({ operands: [person = ''], options: { ttl } }, context) {
    const client = await context.client()
    const {
      item: { definition }
    } = await client.call('resource-show', { params: { name: `person/${person}` } })
    const login = await createLogin(client, person, String(definition['permission']), ttl)
    context.output.show({ kind: 'LoginLink', item: { person, ...login }, text: () => login.link })
    explainLogin(context, login)
    return EXIT.ok
  }
})

export const personList = defineCommand({
  name: 'person list',
  about: 'List the people who may use the cluster from anywhere.',
  examples: ['hivemind person list'],
  operands: [],
  options: {},
  watches: true,
  async run(_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const [reply, { items: tokens }] = await Promise.all([
        client.call('resource-list', { query: { kind: 'person' } }),
        client.call('resource-list', { query: { kind: 'access-token' } })
      ])
      const items = reply.items.map(({ name, definition: { permission } }) => ({
        name,
        permission: String(permission),
        tokens: tokens.filter(({ definition }) => definition['owner'] === name).map(token => token.name)
      }))
      return resultOf({ ...reply, kind: 'PersonList', items }, style =>
        renderTable(
          {
            columns: [{ title: 'NAME' }, { title: 'PERMISSION' }, { title: 'TOKENS' }],
            rows: items.map(({ name, permission, tokens }) => [name, permission, tokens.join(' ') || '-']),
            empty: 'no people; add one with: hivemind person add NAME'
          },
          style
        )
      )
    })
  }
})

export const personRemove = defineCommand({
  name: 'person remove',
  about: 'Remove a person. All access tokens of the person stop working at once.',
  details:
    'The command then lists anything created by the person that is still in use, and the tokens created by hivemind ' +
    'setup, which stay valid.',
  examples: ['hivemind person remove ann'],
  operands: [{ name: 'NAME', about: 'Name of the person.' }],
  options: { reason: reasonOption },
  async run({ operands: [name = ''], options: { reason } }, context) {
    const client = await context.client()
    const params = { name: `person/${name}` }
    const { item: person } = await client.call('resource-show', { params })
    const reply = await client.call('resource-remove', { params, query: reasonOf(reason) })
    const report = await findLeftovers(client, person)
    const item = { ...reply.item, leftovers: report.leftovers }
    showWritten(context, { ...reply, item }, `removed ${name}`)
    printLeftovers(context, report)
    return EXIT.ok
  }
})
