/** `hivemind person add NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'
import { permissionIn, permissionOption } from '../access-token/permission.ts'
import { createLogin, explainLogin, tokenTtlOption } from './login.ts'

export const personAdd = defineCommand({
  name: 'person add',
  about: 'Add a person who may use the cluster from anywhere, and print a login link.',
  details: 'The link is valid for ten minutes, and once. With it, the person gets an access token. A new link: ' +
    'hivemind person link NAME. Commands on a voter, run as root or as the account of its agent, need neither.',
  examples: ['hivemind person add ann --admin', 'hivemind person add otto --permission operator'],
  operands: [{ name: 'NAME', about: 'Name of the person.' }],
  options: {
    permission: permissionOption,
    admin: { kind: 'flag', about: 'Same as --permission admin.' },
    ttl: tokenTtlOption,
    reason: reasonOption
  },
  async run ({ operands: [name = ''], options: { permission: text, admin, ttl, reason } }, context) {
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
