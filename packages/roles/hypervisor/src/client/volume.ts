/**
 * `hivemind volume promote`: shows which writes would be lost, asks for confirmation, orders the promotion of a
 * standby, and waits until the containers work on its node.
 */

import { EXIT, HivemindError, warningLine } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { type Context, defineCommand, pause, throwIfInterrupted } from '@hivemind/command'
import { announce, confirm } from '@hivemind/command/input'
import { checkOption, formatDuration, printable, reasonOf, reasonOption, yesOption } from '@hivemind/command/output'
import { askHolder, lossesOfAsk, withRetries } from '@hivemind/command/roles'
import { isMisdated, MISDATED_TRANSFER, type PromotionPlan, type PromotionProgress } from '@hivemind/contracts'
import { warningOf } from '../warning-types.ts'

const ROLE = 'placement'
const ASK = 'volume-promote'
const POLL_MS = 250
/** How long the command waits for the containers, once the volumes are switched. */
const START_MS = 180_000
/** The same, if their node is known to be unfit. The user then has a next step to take. */
const UNFIT_START_MS = 20_000
const GOES_ON = 'The promotion continues; follow it with: hivemind volume list.'
const MAY_GO_ON = 'The cluster may have accepted the request: hivemind volume list.'

const namesIn = ({ volumes }: PromotionPlan): string => volumes.map(({ name }) => name).join(', ')

function planText(plan: PromotionPlan): string {
  const { from, to, losesAfter, reinstalls, warning } = plan
  const loss =
    losesAfter === null
      ? `Nothing is lost: the containers stop, and ${from} sends the last changes.`
      : `What was written after ${transferText(losesAfter)} is lost. The old copy is kept on ${from || 'its node'}.`
  return [
    `The standby on ${to} takes the place of ${namesIn(plan)}.`,
    loss,
    ...(reinstalls.length === 0 ? [] : [`These containers are reinstalled: ${reinstalls.join(', ')}.`]),
    ...(warning === undefined ? [] : [warningLine(warningOf('guest-stops', warning))])
  ]
    .map(printable)
    .join('\n')
}

const progressOf = async (context: Context, { volumes, containers }: PromotionPlan, abortHint: string) =>
  await withRetries(
    context,
    abortHint,
    async () =>
      await askHolder<PromotionProgress>(
        context,
        ROLE,
        'volume-promotion',
        { id: volumes[0]?.id, containers },
        { reads: true }
      )
  )

/**
 * Order the promotion. The order is never repeated, because a second one could promote the next standby. If its answer
 * is lost, the progress tells whether it has arrived.
 */
async function sendOrder(
  context: Context,
  planned: PromotionPlan,
  order: object,
  reason: string | undefined
): Promise<PromotionPlan> {
  try {
    return await askHolder<PromotionPlan>(context, ROLE, ASK, order, reasonOf(reason))
  } catch (error) {
    if (!(error instanceof HivemindError) || error.details.changed !== 'unknown') throw error
    if ((await progressOf(context, planned, MAY_GO_ON)).phase !== 'failed') return planned // Only the answer was lost.
    context.calls.ownHint = MAY_GO_ON
    throw error
  }
}

/** Poll until the promotion ends or the time is up. @returns its last progress */
async function awaitPromotion(context: Context, plan: PromotionPlan, waitMs: number): Promise<PromotionProgress> {
  const startMs = plan.warning === undefined ? START_MS : UNFIT_START_MS
  let endMs = performance.now() + waitMs
  for (let shown = ''; ; await pause(POLL_MS, context.io.stop)) {
    throwIfInterrupted(context.io.stop, GOES_ON)
    const progress = await progressOf(context, plan, GOES_ON)
    if (progress.phase === 'done' || progress.phase === 'failed' || performance.now() >= endMs) return progress
    if (progress.phase === 'starting') endMs = Math.min(endMs, performance.now() + startMs)
    const text = printable(progress.problem || progress.phase)
    if (text !== shown) context.progress.step(text)
    shown = text
  }
}

function endText(plan: PromotionPlan, { phase, problem }: PromotionProgress): string {
  const promoted = `promoted ${namesIn(plan)} on ${plan.to}`
  if (phase === 'done') return promoted
  const why = plan.warning ?? (problem || 'see hivemind status')
  if (phase === 'starting') return printable(`${promoted}, but not all containers work: ${why}`)
  return printable(phase === 'failed' ? `${namesIn(plan)}: ${problem}` : `${problem || `still ${phase}`}. ${GOES_ON}`)
}

export const volumePromote = defineCommand({
  name: 'volume promote',
  role: ROLE,
  permission: shippedPermission(ROLE, ASK),
  about: 'Fail over to the standby of a volume, so that its containers run on that node.',
  details:
    "If the volume's node is unreachable, writes since the last transfer are lost. Otherwise no data is lost. " +
    'Volumes that run together are promoted together. Exit code 10 means that the promotion was aborted, or that the ' +
    'containers did not work in time.',
  examples: ['hivemind volume promote shop_data --dry-run', 'hivemind volume promote shop_data'],
  operands: [{ name: 'NAME', about: 'Name of the volume.' }],
  options: {
    force: {
      kind: 'flag',
      about:
        'Promote the standby as it is, even if the old node is reachable or the new one lacks room for the containers.'
    },
    wait: { kind: 'duration', value: 'TIME', default: '15m', about: 'Maximum time to wait for the promotion.' },
    yes: yesOption,
    'dry-run': checkOption,
    reason: reasonOption
  },
  async run({ operands: [name = ''], options }, context) {
    const { force, wait, yes } = options
    const { output } = context
    const planned = await withRetries(
      context,
      'No promotion was ordered.',
      async () => await askHolder<PromotionPlan>(context, ROLE, ASK, { name, force }, { dryRun: true })
    )
    const losses = await lossesOfAsk(context, { role: ROLE, ask: ASK, input: { name, force } })
    context.progress.clear()
    await announce(context, losses, { yes: true })
    if (options['dry-run']) {
      output.show({ kind: 'VolumePromotionPlan', item: planned, text: () => planText(planned) })
      return EXIT.ok
    }
    if (output.form === 'table') output.write(`${planText(planned)}\n`)
    await confirm(context, yes, name, `promote the standby of ${name}`)
    // The node may have failed while the user was reading that nothing is lost.
    const order = { name, force, lossless: planned.losesAfter === null }
    const plan = await sendOrder(context, planned, order, options.reason)
    const end = await awaitPromotion(context, plan, wait)
    context.progress.clear()
    output.show({ kind: 'VolumePromotion', item: { ...plan, ...end }, text: () => endText(plan, end) })
    return end.phase === 'done' ? EXIT.ok : EXIT.partial
  }
})

const transferText = (at: number): string =>
  at === 0 ? MISDATED_TRANSFER : `${new Date(at).toISOString()} (${ageText(at)})`

const ageText = (at: number): string =>
  isMisdated(at, Date.now())
    ? 'or earlier: that is in the future, so a clock is wrong'
    : `${formatDuration(Math.max(0, Date.now() - at))} ago`
