/** `hivemind secret set NAME`. */
import type { Client } from '@hivemind/api'
import { EXIT, HivemindError, LIMITS } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { readSecretValue } from '@hivemind/command/input'
import { reasonOf, reasonOption, showWritten } from '@hivemind/command/output'
import { parseRoles, showRecoveryKey } from './secret-text.ts'

export const secretSet = defineCommand({
  name: 'secret set',
  about: 'Set a secret, and which roles may read it.',
  details: 'The value comes from --file, from stdin, or from a prompt that does not show it; it is never an argument. ' +
    'It can be any bytes, at most ' + `${LIMITS.secretBytesMax / 1024} KiB. A file is used as it is; when stdin has a ` +
    'single line, its line end is dropped. The first secret of a cluster shows the recovery key of init again.',
  examples: [
    'hivemind secret set provider-token --roles fleet',
    'hivemind secret set tls.key --file /etc/ssl/private/site.key --roles nginx',
    'pass show cloud/token | hivemind secret set provider-token',
    'hivemind secret set provider-token --keep-value --add-roles dns'
  ],
  operands: [{ name: 'NAME', about: 'Name of the secret: lower-case letters, digits, dots and dashes.' }],
  options: {
    file: { kind: 'text', short: 'f', value: 'FILE', about: 'File with the value; - for stdin, byte for byte.' },
    roles: {
      kind: 'text', value: 'ROLES', repeats: ',',
      about: 'All roles that may read it, separated by commas. By default they stay the same; a new secret has none.'
    },
    'add-roles': { kind: 'text', value: 'ROLES', repeats: ',', about: 'More roles that may read it; the others stay.' },
    'keep-value': { kind: 'flag', about: 'Keep the value, and change only the roles.' },
    reason: reasonOption
  },
  async run ({ operands: [name = ''], options }, context) {
    const { file, roles: all, 'add-roles': more, reason, 'keep-value': keeps } = options
    if (all !== undefined && more !== undefined) throw usageError('--roles names all roles, so it excludes --add-roles')
    const listed = all ?? more
    if (keeps && (listed === undefined || file !== undefined)) {
      throw usageError(
        '--keep-value only changes who may read the secret: use it with --roles or --add-roles, and without --file'
      )
    }
    const named = listed === undefined ? undefined : parseRoles(listed)
    const value = keeps ? {} : { value: (await readSecretValue(context, file, name)).toString('base64') }
    const client = await context.client()
    const before = named === undefined ? [] : await readersOf(client, name)
    const roles = more === undefined ? named : [...new Set([...before, ...(named ?? [])])]
    const reply = await client.call('secret-set', {
      body: { name, ...value, ...(roles && { roles }), ...reasonOf(reason) }
    })
    const { secret, recoveryKey, isNewKey } = reply.item
    showWritten(context, reply, `set ${name}, version ${secret.version}`)
    if (!keeps && secret.version > 1) context.progress.hint('(it replaced the earlier value)')
    const lost = before.filter(role => roles?.includes(role) === false)
    if (lost.length > 0) {
      context.progress.print(`warning: ${lost.join(', ')} may not read ${name} any more. To allow it again: ` +
        `hivemind secret set ${name} --keep-value --add-roles ${lost.join()}`)
    }
    showRecoveryKey(context, recoveryKey, isNewKey === undefined ? 'unknown' : isNewKey ? 'new' : 'same')
    return EXIT.ok
  }
})

/** The roles that may read a secret; none for a new one. */
async function readersOf (client: Client, name: string): Promise<readonly string[]> {
  try {
    return (await client.call('secret-show', { params: { name } })).item.roles
  } catch (error) {
    if (error instanceof HivemindError && error.code === 'HIVE_NOT_FOUND') return []
    throw error
  }
}
