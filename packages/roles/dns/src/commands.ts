/** The asks behind `hivemind dns`, whose commands run in the client. */
import { type Ask, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import type { ServerHolder } from './holder.ts'
import { checkServers, exportZones, listRecords, listZones, runQuery } from './inspection.ts'

const text = z.string().min(1).max(1_024)
const nothing = z.strictObject({})
const READS = { reads: true }

export const asksOf = (holder: ServerHolder): Readonly<Record<string, Ask>> => ({
  zones: defineAsk(nothing, () => listZones(holder.server), READS),
  records: defineAsk(
    z.strictObject({ zone: text.optional(), name: text.optional() }),
    ({ zone, name }) => listRecords(holder.server, zone, name),
    READS
  ),
  query: defineAsk(
    z.strictObject({ name: text, type: text.default('A') }),
    ({ name, type }) => runQuery(holder.server, name, type),
    READS
  ),
  check: defineAsk(nothing, () => checkServers(holder.server), READS),
  export: defineAsk(z.strictObject({ zone: text.optional() }), ({ zone }) => exportZones(holder.server, zone), READS),
  resync: defineAsk(
    nothing,
    () => {
      holder.server.update(true)
      return listZones(holder.server)
    },
    { needs: 'operator', ownNode: true, allowsStale: true }
  )
})
