/** `hivemind recover apply`. */
import { resolve } from 'node:path'
import { EXIT } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { operator, runOffline } from '@hivemind/command/local-agent'
import { reasonOption, yesOption } from '@hivemind/command/output'
import { explainRevoked } from '../person/login.ts'

/** The entry with which a recovery or a restore begins, and how many tokens it has ended. */
export interface ForcedEntry {
  readonly index: number
  readonly term: number
  readonly epoch: number
  readonly txid: string
  readonly revoked: number
}

interface Applied {
  readonly hash: string
  readonly survivor: string
  readonly directory: string
  readonly already: boolean
  readonly written: ForcedEntry | null
}

export const recoverApply = defineCommand({
  name: 'recover apply',
  about: 'Recover the cluster without the lost voters, as planned.',
  details: 'If any survivor has changed since the plan, nothing is written. Otherwise this adds an entry to the log ' +
    'of one survivor, which starts a new epoch with the new voters. Applying the same plan again does nothing. Start ' +
    'the agents afterwards.',
  examples: [
    'hivemind recover apply /var/lib/hivemind --plan 1f0c8a2b44d09e17 --reason "b and c burnt"',
    'hivemind recover apply ./a ./d --plan 1f0c8a2b44d09e17 --reason drill --yes'
  ],
  operands: [
    {
      name: 'SURVIVOR', many: true,
      about: 'The same survivors as in the plan. The one that continues must be a data directory.'
    }
  ],
  isLocal: true,
  options: {
    plan: {
      kind: 'text', value: 'HASH',
      about: 'Hash of the plan from hivemind recover plan, at least 12 digits. Required.'
    },
    reason: reasonOption,
    yes: yesOption
  },
  async run ({ options, operands }, context) {
    if (options.plan === undefined || options.plan.length < 12)
      throw usageError('--plan must be the hash from hivemind recover plan, at least 12 digits')
    const sources = operands.map(source => resolve(source))
    await confirm(context, options.yes, 'recover', 'permanently exclude the lost voters and continue without them')
    const request = {
      type: 'recover-apply',
      sources,
      plan: options.plan,
      reason: options.reason ?? '',
      actor: operator()
    }
    const applied = await runOffline<Applied>(context, request)
    const { survivor, written, already, directory } = applied
    context.output.show({
      kind: 'RecoveryApplied',
      item: applied,
      text: () => already || written === null
        ? `plan ${applied.hash} has already been applied to ${survivor}`
        : `${survivor} continues in epoch ${written.epoch}\nindex ${written.index}  term ${written.term}  epoch ` +
          `${written.epoch}  txid ${written.txid}`
    })
    if (context.output.form !== 'table') return EXIT.ok
    context.progress.hint(`next: hivemind agent start --data-dir ${directory}; then the other survivors, and each ` +
      `node that the plan or hivemind status names, with --peer and the address of ${survivor}`)
    explainRevoked(context, written?.revoked ?? 0, directory)
    return EXIT.ok
  }
})

