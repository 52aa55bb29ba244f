/** `hivemind scale load`: the history of a pool, as a table or for a chart. */
import { type CommandInput, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import { DAYS_KEPT, LoadHistory, SLOT_MS } from '../demand/load-history.ts'
import { storedDays } from '../demand/load-log.ts'
import type { FleetHolder } from '../holder.ts'
import { changeText, isChange } from '../scaling/decision.ts'
import { type CommandContext, type FleetAsks, findPool, poolName, readHistory } from './shared.ts'

const HOUR_MS = 3_600_000

const loadInput = z.strictObject({
  pool: poolName,
  lastHours: z.int().min(1).max((DAYS_KEPT - 1) * 24).default(24).describe('How far back.')
})

export const loadAsks = (holder: FleetHolder): FleetAsks => ({
  'scale-load': defineAsk(loadInput, async (input, context) => await listLoad(input, holder, context), {
    fromLog: true
  })
})

export const loadCommands: Readonly<Record<string, CommandInput>> = {
  'scale load': {
    about: 'Show the load of a pool, its capacity, the forecast and its changes, for every five minutes.',
    details: 'The load is requests a second for a pool with a service, and connections otherwise. With -o json, ' +
      'decisions has the time and the reason of each change.',
    examples: ['hivemind scale load web', 'hivemind scale load web --last 2h'], arguments: ['pool'],
    columns: ['at', 'load', 'forecast', 'capacity', 'machines', 'change']
  }
}

async function listLoad (
  { pool: name, lastHours }: z.output<typeof loadInput>, holder: FleetHolder, context: CommandContext
): Promise<readonly object[]> {
  const pool = findPool(context.view, name)
  const history = holder.find(context)?.loads.of(pool, context.view).history ??
    new LoadHistory(storedDays(pool, context.view))
  const changes = (await readHistory(context, name)).filter(({ change }) => isChange(change))
  const bySlot = Map.groupBy(changes, ({ at }) => at - (at % SLOT_MS))
  return history.since(holder.needs.now() - lastHours * HOUR_MS).map(({ at, ...point }) => {
    const decisions = (bySlot.get(at) ?? []).map(({ at, index, change, reasons }) =>
      ({ at: new Date(at).toISOString(), index, change: changeText(change), reason: reasons.join('; ') }))
    return { at: new Date(at).toISOString(), ...point, change: decisions.map(one => one.change).join(', '), decisions }
  })
}
