/** Zone transfers to secondaries: the whole zone (AXFR, RFC 5936), or the changes since a serial (IXFR, RFC 1995). */
import { FLAG, TYPE } from '../wire/constants.ts'
import type { Query } from '../wire/query-reader.ts'
import { serialIn } from '../wire/rdata.ts'
import { Packet, type RecordSet } from '../wire/response-writer.ts'
import { isLater, type ZoneHistory } from '../zone/history.ts'

/** Well below the limit of TCP, so that a signature fits and no other query waits long. */
const PACKET_BYTES = 16 * 1024
/** Space for a signature. */
const RESERVE = 512

/** The messages of a transfer, in order. */
export function* transferPackets(query: Query, history: ZoneHistory): Generator<Buffer> {
  const sets = query.type === TYPE.IXFR ? incrementalTransfer(history, query.from) : fullTransfer(history)
  let packet = new Packet(PACKET_BYTES, query.question)
  const flags = FLAG.response | FLAG.authoritative | (query.recursionDesired ? FLAG.recursionDesired : 0)
  let records = 0
  for (const set of sets) {
    for (const rdata of set.rdatas) {
      const one = { ...set, rdatas: [rdata] }
      if (packet.add(1, one, RESERVE)) {
        records++
        continue
      }
      yield packet.finish(query.id, flags)
      // A record may be longer than the usual message.
      packet = new Packet(PACKET_BYTES + rdata.length, null)
      packet.add(1, one, 0)
      records = 1
    }
  }
  if (records > 0) yield packet.finish(query.id, flags)
}

function* fullTransfer({ zone }: ZoneHistory): Generator<RecordSet> {
  const { soa, nodes } = zone
  const present = [...nodes.values()] // A copy, since the zone may change before the client has read everything.
  yield soa
  for (const { sets } of present) for (const set of sets) if (set.type !== TYPE.SOA) yield set
  yield soa
}

/** RFC 1995 4: the new SOA; for each version the old SOA, removed records, its SOA, added records; the new SOA. */
function* incrementalTransfer(history: ZoneHistory, from: number | null): Generator<RecordSet> {
  const {
    zone: { soa, serial, nodes },
    differences
  } = history
  if (from !== null && !isLater(serial, from)) {
    yield soa // RFC 1995 2: the client is up to date.
    return
  }
  const first = differences.findIndex(one => serialIn(one.from.rdatas[0] ?? '') === from)
  const steps = first < 0 ? [] : differences.slice(first)
  const count = steps.reduce((sum, { removed, added }) => sum + removed.length + added.length, 0)
  if (steps.length === 0 || count > nodes.size) return yield* fullTransfer(history)
  yield soa
  for (const step of steps) {
    yield step.from
    yield* step.removed
    yield step.to
    yield* step.added
  }
  yield soa
}
