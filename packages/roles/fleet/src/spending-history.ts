/**
 * What the pools have cost in the last 24 months.
 *
 * No machine leaves the log without an entry in the ledger. So the ledger and the present machines tell the costs of
 * the ledger's month and of all later ones, and nothing needs to happen at midnight. Those months are closed just
 * before the ledger moves on: each becomes a resource such as `spending/2030-01`.
 */
import { isDeepStrictEqual } from 'node:util'
import { addMonths, MONTHS_KEPT, monthOf, oldestKeptMonth, pastMonths } from '@hivemind/system'
import { wasCreated } from './pool.ts'
import { costsIn, type Ledger, ledger } from './spending.ts'
import { type FleetContext, type FleetView, SPENDING_KIND } from './view.ts'

/** Cents by month and pool. */
type History = ReadonlyMap<string, Ledger['cents']>

const higherCosts = (...costs: ReadonlyArray<Ledger['cents']>): Ledger['cents'] =>
  Object.fromEntries(costs.flatMap(cents => Object.entries(cents)).sort(([, one], [, other]) => one - other))

function unclosedMonths({ ledger: known, machines, closedMonths }: FleetView, now: number): History {
  const billed = machines.filter(wasCreated)
  const first = known.month || monthOf(Math.min(now, ...billed.map(({ ordered, since }) => ordered || since)))
  // A ledger that has followed a clock backwards lacks machines that the closed months include, so it lowers none.
  const kept = (known.former?.month ?? '') > known.month ? closedMonths : []
  return new Map(
    pastMonths(first, now).map(month => {
      const { cents } = ledger.parse(kept.find(({ name }) => name === month)?.definition ?? {})
      return [month, higherCosts(cents, costsIn(month, billed, known))]
    })
  )
}

/** The costs of the months that have ended and are kept. */
export function spendingHistory(view: FleetView, now: number): History {
  const closed = view.closedMonths
    .filter(({ name }) => name >= oldestKeptMonth(now) && name < monthOf(now))
    .map(({ name, definition }) => [name, ledger.parse(definition).cents] as const)
  return new Map([...closed, ...unclosedMonths(view, now)])
}

/**
 * Write the months that a new month in the ledger would make unknown, and remove those that are no longer kept. Several
 * machines that leave at once may each do this, with the same result.
 */
export async function closeMonths(view: FleetView, now: number, resources: FleetContext['resources']): Promise<void> {
  const months = unclosedMonths(view, now)
  if (months.size === 0) return
  const grounds = { reason: 'a month has ended' }
  for (const [month, cents] of months) {
    const definition = { month, cents }
    await resources.create(SPENDING_KIND, month, { definition }, grounds).catch(async (error: unknown) => {
      const row = await resources.find(SPENDING_KIND, month)
      if (row === null) throw error
      await resources.change(
        { id: row.id },
        present => (isDeepStrictEqual(ledger.parse(present.definition).cents, cents) ? null : { definition }),
        grounds
      )
    })
  }
  // The age counts from the ledger's month, so that a clock that is briefly years ahead deletes nothing.
  const oldest = view.ledger.month && addMonths(view.ledger.month, 1 - MONTHS_KEPT)
  for (const row of view.closedMonths.filter(({ name }) => name < oldest)) {
    await resources.remove(row, grounds).catch(async (error: unknown) => {
      if ((await resources.find(SPENDING_KIND, row.name)) !== null) throw error
    })
  }
}
