/**
 * `hivemind secret`: manages the secrets that roles read, and the key that encrypts them. No command prints a value.
 */

import type { Client, Secret } from '@hivemind/api'
import { newRecoveryKey } from '@hivemind/api/internal'
import { EXIT, HivemindError, LIMITS } from '@hivemind/base'
import { type Context, defineCommand, usageError } from '@hivemind/command'
import { announce, confirm, readRecoveryKey, readSecretValue } from '@hivemind/command/input'
import {
  ageText,
  fields,
  reasonOf,
  reasonOption,
  renderTable,
  resultOf,
  showOrWatch,
  showReply,
  showWritten,
  yesOption
} from '@hivemind/command/output'
import { recallRecoveryKey, saveRecoveryKey, showNextRecoveryKey, showRecoveryKey } from '../../access/recovery-key.ts'
import { newKeyFile, newKeyFileOption, type RecoveryKeyFile } from '../../access/recovery-key-file.ts'
import { ROLE_CLIENTS } from '../../generated/role-clients.ts'
import { forecastSecret, listRoles } from '../../roles/forecast.ts'
import { warningOf } from '../../warning-types.ts'

export const secretSet = defineCommand({
  name: 'secret set',
  about: 'Set a secret, and which roles may read it.',
  details:
    'The value comes from --file, from stdin, or from a prompt that does not show it; it is never an argument. ' +
    'It can be any bytes, at most ' +
    `${LIMITS.secretBytesMax / 1024} KiB. A file is used as it is; when stdin has a ` +
    'single line, its line end is dropped. If the cluster has to make a new recovery key, the command shows it.',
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
      kind: 'text',
      value: 'ROLES',
      repeats: ',',
      about: 'All roles that may read it, separated by commas. By default they stay the same; a new secret has none.'
    },
    'add-roles': {
      kind: 'text',
      value: 'ROLES',
      repeats: ',',
      about: 'Additional roles that may read it. Existing roles keep their access.'
    },
    'keep-value': { kind: 'flag', about: 'Keep the value, and change only the roles.' },
    reason: reasonOption,
    yes: yesOption
  },
  async run({ operands: [name = ''], options }, context) {
    const { file, roles: all, 'add-roles': more, reason, 'keep-value': keeps } = options
    if (all !== undefined && more !== undefined)
      throw usageError('--roles replaces the whole list, so it cannot be used with --add-roles')
    const listed = all ?? more
    if (keeps && (listed === undefined || file !== undefined)) {
      throw usageError(
        '--keep-value only changes who may read the secret: use it with --roles or --add-roles, and without --file'
      )
    }
    const named = listed === undefined ? undefined : parseRoles(listed)
    const value = keeps ? {} : { value: (await readSecretValue(context, file, name)).toString('base64') }
    const client = await context.client()
    const before = await readersOf(client, name)
    const roles = more === undefined ? named : [...new Set([...before, ...(named ?? [])])]
    const affected = (roles ?? before).filter(role => !keeps || !before.includes(role))
    await announce(context, await forecastSecret(context, name, affected), { yes: options.yes })
    const reply = await client.call('secret-set', {
      body: { name, ...value, ...(roles && { roles }), ...reasonOf(reason) }
    })
    const { secret, recoveryKey, isNewKey } = reply.item
    showWritten(context, reply, `set ${name}, version ${secret.version}`)
    if (!keeps && secret.version > 1) context.progress.hint('(it replaced the earlier value)')
    const lost = before.filter(role => roles?.includes(role) === false)
    if (lost.length > 0) {
      context.progress.warn(
        warningOf(
          'access-ends',
          `${lost.join(', ')} may not read ${name} any more. To allow it again: ` +
            `hivemind secret set ${name} --keep-value --add-roles ${lost.join()}`
        )
      )
    }
    if (isNewKey === false) recallRecoveryKey(context)
    else showRecoveryKey(context, recoveryKey, 'new')
    return EXIT.ok
  }
})

/** The roles that may read a secret; none for a new one. */
async function readersOf(client: Client, name: string): Promise<readonly string[]> {
  try {
    return (await client.call('secret-show', { params: { name } })).item.roles
  } catch (error) {
    if (error instanceof HivemindError && error.code === 'HIVE_NOT_FOUND') return []
    throw error
  }
}

export const secretList = defineCommand({
  name: 'secret list',
  about: 'List secrets and who may read them, never their values.',
  examples: ['hivemind secret list', 'hivemind secret list -o json'],
  operands: [],
  options: {},
  watches: true,
  async run(_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('secret-list')
      return resultOf(reply, style =>
        renderTable(
          {
            columns: [
              { title: 'NAME' },
              { title: 'VERSION', right: true },
              { title: 'CHANGED' },
              { title: 'ROLES', cut: true },
              { title: 'READABLE' }
            ],
            rows: reply.items.map(secret => [
              secret.name,
              secret.version,
              ageText(style, secret.changedAt),
              secret.roles.join(', ') || '-',
              readableText(secret)
            ]),
            empty: 'no secrets; add one with: hivemind secret set NAME --roles ROLE'
          },
          style
        )
      )
    })
  }
})

export const secretShow = defineCommand({
  name: 'secret show',
  about: 'Show a secret, but not its value.',
  details: 'No command prints a value. Roles read it with context.secret.',
  examples: ['hivemind secret show provider-token'],
  operands: [{ name: 'NAME', about: 'A secret.' }],
  options: {},
  watches: true,
  async run({ operands: [name = ''] }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('secret-show', { params: { name } })
      const { version, roles, changedAt, changedIndex } = reply.item
      return resultOf(reply, style =>
        fields(style, [
          ['secret', name],
          ['version', `${version}, ${ageText(style, changedAt)}, index ${changedIndex}`],
          ['roles', roles.join(', ') || 'none may read it'],
          ['readable', readableText(reply.item)]
        ])
      )
    })
  }
})

export const secretRemove = defineCommand({
  name: 'secret remove',
  about: 'Remove a secret.',
  details: 'Roles that use it fail until it is set again. The encrypted value stays in the log and in backups.',
  examples: ['hivemind secret remove provider-token'],
  operands: [{ name: 'NAME', about: 'A secret.' }],
  options: { reason: reasonOption, yes: yesOption },
  async run({ operands: [name = ''], options: { reason, yes } }, context) {
    const client = await context.client()
    const [readers, roles] = await Promise.all([readersOf(client, name), listRoles(context)])
    const losses = roles
      .filter(role => readers.includes(role.name))
      .map(
        role => `removes the secret ${name} from the ${role.name} role, which will fail wherever it needs the secret`
      )
    await announce(context, warningOf('access-ends', losses), { yes: true })
    await confirm(context, yes, name, `remove the secret ${name}, whose value cannot be shown or recovered`)
    const reply = await client.call('secret-remove', { params: { name }, query: { ...reasonOf(reason) } })
    showWritten(context, reply, `removed ${name}`)
    return EXIT.ok
  }
})

export const secretRotate = defineCommand({
  name: 'secret rotate',
  about: 'Encrypt all secrets with a new key, and show a new recovery key.',
  details:
    'Do this after a voter was removed, or when a recovery key is lost. The values stay the same: if somebody ' +
    'may have read them, set new ones too. Older backup files still need the older recovery key. The key is shown ' +
    'or saved first; if the rotation is interrupted, the leader finishes it.',
  examples: ['hivemind secret rotate', 'hivemind secret rotate --recovery-key-file recovery.key'],
  operands: [],
  options: { 'recovery-key-file': newKeyFileOption, reason: reasonOption },
  async run({ options: { 'recovery-key-file': path, reason } }, context) {
    const client = await context.client()
    const own = newRecoveryKey()
    const file = newKeyFile(path)
    // First, since the answer may be lost.
    if (file === undefined) await showNextRecoveryKey(context, own)
    else saveKey(own, file)
    const body = { recoveryKey: own, ...reasonOf(reason) }
    const reply = await client.call('secret-rotate', { body }).catch(error => {
      file?.abandon(!(error instanceof HivemindError && error.details.changed === 'no'))
      throw withKeyAdvice(error, own, context, file)
    })
    const { secrets, unreadable, left, recoveryKey } = reply.item
    const isSaved = file !== undefined && recoveryKey === own
    const shown = isSaved ? null : saveRecoveryKey(context, recoveryKey, file)
    showReply(
      context,
      { ...reply, item: { ...reply.item, recoveryKey: shown } },
      () => `encrypted ${secrets - unreadable.length - left.length} of ${secrets} secrets with a new key`
    )
    if (isSaved) file.announce(context)
    if (recoveryKey !== own) showRecoveryKey(context, shown, 'new')
    if (unreadable.length > 0)
      context.progress.hint(`Set these secrets again, because their key is lost: ${unreadable.join(', ')}`)
    if (left.length > 0) context.progress.hint(`The leader goes on; these still need the old key: ${left.join(', ')}`)
    if (left.length > 0) return EXIT.failure
    for (const afterRotation of await ROLE_CLIENTS.extensionsOf('secret rotate')) {
      const code = await afterRotation(context)
      if (code !== EXIT.ok) return code
    }
    return file === undefined || file.isWritten ? EXIT.ok : EXIT.partial
  }
})

/** @throws {HivemindError} HIVE_CLI_USAGE */
function saveKey(key: string, file: RecoveryKeyFile): void {
  try {
    file.write(key)
  } catch (error) {
    file.abandon(false)
    throw usageError(`cannot write ${file.path}: ${(error as Error).message}`, 'The old recovery key is still valid.')
  }
}

/** Say which key to keep after a failure. */
function withKeyAdvice(error: unknown, key: string, { output, calls }: Context, file?: RecoveryKeyFile): unknown {
  if (!(error instanceof HivemindError)) return error
  const { details } = error
  const place = file === undefined ? (output.form === 'table' ? 'above' : key) : `in ${file.path}`
  const named = `the new recovery key ${place}`
  const hint =
    details.changed === 'no'
      ? `${details.hint} The old recovery key is still valid.`
      : `Keep the old key and ${named}. If the rotation has begun, the leader finishes it; hivemind backup verify ` +
        '--recovery-key-file shows which key a new backup needs.'
  calls.ownHint = hint
  return new HivemindError({ ...details, hint }, { cause: error })
}

export const secretUnlock = defineCommand({
  name: 'secret unlock',
  about: 'Make secrets readable again with the recovery key.',
  details:
    'Needed after a backup was restored without the key, or when all voters that had it are lost. The ' +
    'recovery key comes from a file, from stdin, or from a prompt that does not show it.',
  examples: ['hivemind secret unlock', 'hivemind secret unlock --recovery-key-file recovery.key'],
  operands: [],
  options: { 'recovery-key-file': { kind: 'text', value: 'FILE', about: 'File with the recovery key.' } },
  async run({ options: { 'recovery-key-file': file } }, context) {
    const recoveryKey = await readRecoveryKey(context, file)
    const client = await context.client()
    const reply = await client.call('secret-unlock', { body: { recoveryKey } })
    showReply(context, reply, () => `${reply.item.secrets} secrets are readable`)
    return EXIT.ok
  }
})

const readableText = ({ readable, needsOldKey }: Pick<Secret, 'readable' | 'needsOldKey'>): string =>
  readable === null ? 'unknown' : !readable ? 'no: its key is lost' : needsOldKey ? 'yes, with an older key' : 'yes'

/** `fleet,web`; an empty text means no role. @throws {HivemindError} HIVE_CLI_USAGE */
function parseRoles(text: string): string[] {
  const roles = text
    .split(',')
    .map(role => role.trim())
    .filter(role => role !== '')
  const wrong = roles.find(role => !/^[a-z][a-z0-9-]{0,62}$/.test(role))
  if (wrong !== undefined) throw usageError(`--roles contains "${wrong}", expected role names such as fleet,web`)
  return roles
}
