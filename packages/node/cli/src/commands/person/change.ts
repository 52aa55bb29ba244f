/** `hivemind person change NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'
import { permissionIn, permissionOption } from '../access-token/permission.ts'

const { default: _viewer, ...required } = permissionOption

export const personChange = defineCommand({
  name: 'person change',
  about: 'Change the permission of a person.',
  details: 'A lower permission limits the tokens that the person has, at once. A higher one needs a new token: ' +
    'hivemind person link NAME.',
  examples: ['hivemind person change ann --permission viewer'],
  operands: [{ name: 'NAME', about: 'Name of the person.' }],
  options: { permission: required, reason: reasonOption },
  async run ({ operands: [name = ''], options: { permission: text, reason } }, context) {
    if (text === undefined) throw usageError('--permission is missing: viewer, operator or admin')
    const permission = permissionIn(text)
    const client = await context.client()
    const params = { name: `person/${name}` }
    const { item: { definition, version } } = await client.call('resource-show', { params })
    const body = { definition: { ...definition, permission }, version, ...reasonOf(reason) }
    const reply = await client.call('resource-change', { params, body })
    showWritten(context, reply, `changed ${name} from ${String(definition['permission'])} to ${permission}`)
    if ('subject' in definition)
      context.progress.hint('The next single sign-on sets it by the groups at the provider: change them as well.')
    return EXIT.ok
  }
})
