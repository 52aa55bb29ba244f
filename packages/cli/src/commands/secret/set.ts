/** `hivemind secret set NAME`. */
import { EXIT, LIMITS } from '@hivemind/base'
import { defineCommand } from '../../framework/command.ts'
import { usageError } from '../../framework/options.ts'
import { reasonOf, reasonOption, showWritten } from '../../output/reply.ts'
import { readSecretValue } from './secret-input.ts'
import { parseRoles, showRecoveryKey } from './secret-text.ts'

export const secretSet = defineCommand({
  name: 'secret set',
  about: 'Set a secret, and which roles may read it.',
  details: 'The value comes from --file, from stdin, or from a prompt that does not show it; it is never an argument. ' +
    'It can be any bytes, at most ' + `${LIMITS.secretBytesMax / 1024} KiB. A file is used as it is; when stdin has a ` +
    'single line, its line end is dropped. The first secret of a cluster may show a recovery key.',
  examples: [
    'hivemind secret set provider-token --roles fleet',
    'hivemind secret set tls.key --file /etc/ssl/private/site.key --roles nginx',
    'pass show cloud/token | hivemind secret set provider-token',
    'hivemind secret set provider-token --keep-value --roles fleet,dns'
  ],
  operands: [{ name: 'NAME', about: 'Name of the secret: lower-case letters, digits, dots and dashes.' }],
  options: {
    file: { kind: 'text', short: 'f', value: 'FILE', about: 'File with the value; - for stdin, byte for byte.' },
    roles: {
      kind: 'text', value: 'ROLES', repeats: ',',
      about: 'Roles that may read it, separated by commas. By default they stay the same; a new secret has none.'
    },
    'keep-value': { kind: 'flag', about: 'Keep the value, and change only --roles.' },
    reason: reasonOption
  },
  async run ({ operands: [name = ''], options: { file, roles, reason, 'keep-value': keeps } }, context) {
    if (keeps && (roles === undefined || file !== undefined))
      throw usageError('--keep-value only changes who may read the secret: use it with --roles, and without --file')
    const given = roles === undefined ? {} : { roles: parseRoles(roles) }
    const value = keeps ? {} : { value: (await readSecretValue(context, file, name)).toString('base64') }
    const client = await context.client()
    const reply = await client.call('secret-set', { body: { name, ...value, ...given, ...reasonOf(reason) } })
    showWritten(context, reply, `set ${name}, version ${reply.item.secret.version}`)
    showRecoveryKey(context, reply.item.recoveryKey)
    return EXIT.ok
  }
})
