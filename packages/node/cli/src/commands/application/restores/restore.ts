/** `hivemind app restore`: shows which backup it takes, asks, gives the order, and follows it. */
import { EXIT } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { defineCommand } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { checkOption, reasonOf, reasonOption, yesOption } from '@hivemind/command/output'
import { DEPLOYER, type RestorePlan } from '@hivemind/contracts'
import { askDeployer } from '../deployer.ts'
import { throwIfRefused } from '../order.ts'
import { withRetries } from '../retry.ts'
import { awaitRestore, ending, type RestoreEnding, restorePlanText, showEnding } from './follow.ts'

const ASK = 'app-restore'

function sentenceOf ({ outcome, reason }: RestoreEnding, { app, restore }: RestorePlan, isCopy: boolean): string {
  const down = restore.stranded.length === 0 ? '' : `, except for ${restore.stranded.join(', ')}`
  const back = isCopy ? '' : `; to go back: hivemind app restore ${app} --undo`
  return {
    ordered: `the restore is ordered; follow it with: hivemind app show ${app}`,
    restored: isCopy ? `${app} runs` : `${app} is restored${down}${back}`,
    cancelled: reason === '' ? `the restore of ${app} is cancelled` : `the restore of ${app} has not ended: ${reason}`,
    stalled: `${reason}. The restore is tried further; to give it up: hivemind app restore ${app} --cancel`,
    failed: `${app} does not work with that data: ${reason}${back}`
  }[outcome]
}

export const appRestore = defineCommand({
  name: 'app restore',
  role: DEPLOYER,
  permission: shippedPermission(DEPLOYER, ASK),
  about: 'Bring the volumes of an application back from a backup, also if their node is lost.',
  details: 'Its services run until the data is complete, and those with these volumes are restarted then. The data ' +
    'that this replaces is kept until you discard it. The release stays the same, and jobs do not run again.',
  examples: [
    'hivemind app restore shop --at "2 hours ago"', 'hivemind app restore shop --as shop-copy',
    'hivemind app restore shop --undo'
  ],
  operands: [{ name: 'NAME', about: 'Name of the application.' }],
  options: {
    at: {
      kind: 'text', value: 'TIME',
      about: 'Use the newest backup up to this time, such as "2 hours ago" or 2027-03-01T14:00 (UTC).'
    },
    volume: { kind: 'text', value: 'VOLUME', repeats: ',', about: 'Only these volumes; by default all of the backup.' },
    empty: { kind: 'text', value: 'VOLUME', repeats: ',', about: 'Volumes that begin again without data.' },
    as: { kind: 'text', value: 'NAME', about: 'Make an isolated copy of this name, and leave the application alone.' },
    undo: { kind: 'flag', about: 'Go back to the data that the last restore has replaced.' },
    cancel: { kind: 'flag', about: 'Give up a restore that has not taken effect yet.' },
    detach: { kind: 'flag', about: 'Return when the cluster has the order, without waiting for the restore.' },
    wait: { kind: 'duration', value: 'TIME', default: '6h', about: 'Maximum time to wait for the restore.' },
    yes: yesOption, 'dry-run': checkOption, reason: reasonOption
  },
  async run ({ operands: [name = ''], options }, context) {
    const { at, as, undo, cancel, detach, wait, yes } = options
    const request = { name, as, undo, cancel, volumes: options.volume?.split(','), empty: options.empty?.split(',') }
    const { output } = context
    const planned = await withRetries(context, 'No restore was ordered.', async () =>
      await askDeployer<RestorePlan>(context, ASK, { ...request, at }, { dryRun: true }))
    if (options['dry-run']) {
      output.show({ kind: 'ApplicationRestorePlan', item: planned, text: style => restorePlanText(planned, style) })
      return planned.refusals.length === 0 ? EXIT.ok : EXIT.conflict
    }
    throwIfRefused(planned)
    context.progress.clear()
    if (output.form === 'table' && !cancel) output.write(`${restorePlanText(planned, output.style)}\n`)
    if (as === undefined && !cancel) await confirm(context, yes, name, `replace the data of ${name}`)
    // By its name, since a newer backup may have been recorded while the user was reading.
    const order = { ...request, record: planned.restore.record }
    const plan = await askDeployer<RestorePlan>(context, ASK, order, reasonOf(options.reason))
    const end = cancel ? ending('cancelled') : detach ? ending('ordered') : await awaitRestore(context, plan, wait)
    return showEnding(context, plan, end, sentenceOf(end, plan, as !== undefined))
  }
})
