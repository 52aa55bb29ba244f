/**
 * A month of the ssh users' traffic that the old release closes, and the new one reports.
 *
 * Load it only after `requireRelease`, like `upgrade-steps.ts`.
 */
import { addMonths, previousMonth } from '@hivemind/system'
import type { Test } from 'tap'
import { until } from '../../rig/until.ts'
import { hivemind, json, site } from './upgrade-steps.ts'

interface ReportRow {
  readonly name: string
  readonly bytes: number
  readonly complete: boolean
}

const KIND = 'ssh-usage'
const OPEN_MONTH = previousMonth(Date.now())
const MONTH = addMonths(OPEN_MONTH, -1)
/** `eve` is no user any more. */
const TOTALS = [
  ['ada', 5_000_000_000],
  ['bob', 700],
  ['eve', 42]
] as const

async function create(name: string, definition: object): Promise<void> {
  await hivemind('old', 'a', ['resource', 'create', KIND, name, '-d', JSON.stringify(definition)])
}

/**
 * The clock cannot be moved here, so this stores the counts of a former proxy and the header of an overdue month. The
 * old release then writes the totals itself. A byte in the open month keeps the counts from expiring before that.
 */
export async function closeMonth(): Promise<void> {
  const users = TOTALS.map(([name, bytes]) => [name, bytes + 1, { [`${MONTH}-01`]: bytes, [`${OPEN_MONTH}-01`]: 1 }])
  await create('former.0', { node: 'former', at: Date.now(), users })
  await create(`month.${MONTH}`, { month: MONTH, awaited: [], isClosed: false, isEarlier: false })
  await until('the closed month', async () => {
    const { items } = await site.a.client.call('resource-list', { query: { kind: KIND } })
    return items.some(({ definition }) => definition['month'] === MONTH && definition['isClosed'] === true)
  })
  // Without the counts, a report can only come from what the old release has written.
  await hivemind('old', 'a', ['resource', 'remove', `${KIND}/former.0`, '--yes'])
}

export async function reportClosedMonth(t: Test): Promise<void> {
  const { item: rows } = await json<readonly ReportRow[]>('new', 'b', `user usage --month ${MONTH}`)
  t.strictSame(
    rows.map(({ name, bytes }) => [name, bytes]),
    TOTALS
  )
  t.ok(
    rows.every(({ complete }) => complete),
    'the report is complete'
  )
}
