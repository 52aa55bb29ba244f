/** `hivemind backup verify --read-back` and `backup repair`. */
import { EXIT, type ExitCode } from '@hivemind/base'
import { type Context, defineCommand, throwIfInterrupted } from '@hivemind/command'
import { reasonOf, reasonOption } from '@hivemind/command/output'
import { valueIn } from '@hivemind/command/roles'
import type { ReadResult } from '../health/orders.ts'
import { summaryOf } from './commands.ts'
import { askBackupRole, followBackup } from './requests.ts'

const lineOf = ({ subject, outcome, cause, remedy }: ReadResult): string =>
  ({
    whole: `${subject} is whole`,
    damaged: `${subject} is damaged: ${cause}\n  ${remedy}`,
    unread: `${subject} could not be read: ${cause}`
  })[outcome]

export async function readBack(context: Context, name: string | undefined): Promise<ExitCode> {
  const answer = await askBackupRole(context, { ask: 'backup-read-back', input: { name } })
  const items: ReadResult[] = []
  for await (const row of answer.type === 'reply' ? [] : answer.rows) {
    const value = valueIn(row) as ReadResult | { readonly text: string }
    if ('text' in value) context.progress.step(value.text)
    else items.push(value)
  }
  throwIfInterrupted(
    context.io.stop,
    'A check that has already started continues, and reports any damage as a problem.'
  )
  context.output.show({ kind: 'ReadBackList', items, text: () => items.map(lineOf).join('\n') })
  return items.every(({ outcome }) => outcome === 'whole') ? EXIT.ok : EXIT.failure
}

export const backupRepair = defineCommand({
  name: 'backup repair',
  about: 'Create a new repository next to a damaged one, and make a full backup to it.',
  details:
    'The damaged repository is left unchanged, and its readable backups can still be restored. If no damage is ' +
    'known, this only makes another backup. Requires an admin.',
  examples: ['hivemind backup repair shop', 'hivemind backup repair cluster'],
  operands: [{ name: 'APP', about: 'An application, volume/NAME, vm/NAME, or cluster.' }],
  options: { reason: reasonOption },
  async run({ operands: [name = ''], options: { reason } }, context) {
    const backup = (await followBackup(context, { ask: 'backup-repair', input: { name }, ...reasonOf(reason) })) ?? null
    context.output.show({
      kind: 'BackupRepaired',
      item: { name, backup },
      text: () => (backup === null ? `${name} has no data to back up` : summaryOf(backup))
    })
    return EXIT.ok
  }
})
