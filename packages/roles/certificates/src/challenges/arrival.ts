/**
 * Decides what follows when the DNS records of a name change after the CA has refused its first order. Pure.
 *
 * Behind a CDN or NAT, a name leads here although none of its addresses is ours. So any move is worth an order, and
 * retries go on whatever DNS says. The tag `dns` has the last place, and `dns-moves` counts its changes.
 */
import { type Certificate, digestOf, isHere, refusalTimes } from '../certificate.ts'
import { type Change, type Stored, timeText } from '../store.ts'
import { nextValidationTime } from '../timing.ts'

/** Some providers rotate their addresses for ever. After so many moves, only one to a balancer counts. */
const MOVES_MAX = 5
const NOWHERE = 'nowhere'

/**
 * Where the names of a certificate lead, as the value of a tag.
 *
 * @param answers - the addresses of each name
 * @param own - the addresses of the balancers
 */
export function placeOf(answers: ReadonlyArray<readonly string[]>, own: readonly string[]): string {
  if (answers.some(({ length }) => length === 0)) return NOWHERE
  const isOwn = answers.every(addresses => addresses.some(address => own.includes(address)))
  return `${isOwn ? 'here' : 'away'}.${digestOf(answers.map(addresses => addresses.toSorted()).join(' '))}`
}

/** @returns null if nothing changes */
export function afterLookup(present: Stored | Certificate, place: string, now: number): Change | null {
  const {
    ordering,
    orderedAt,
    nextAt,
    tags: { dns: before, 'dns-moves': count }
  } = present
  if (place === before || ordering) return null
  if (before === undefined) return { tags: { dns: place } }
  const moves = Number(count) || 0
  if (moves >= MOVES_MAX && isHere(place) === isHere(before)) return null
  const tags = { dns: place, 'dns-moves': `${moves + 1}` }
  const refusals = refusalTimes(present)
  const hasLeft = place === NOWHERE || (isHere(before) && !isHere(place))
  // If the last order has failed in another way, the CA may have asked us to wait.
  if (hasLeft || Date.parse(orderedAt) > (refusals.at(-1) ?? 0)) return { tags }
  const mayHaveArrived = moves === 0 || isHere(place)
  const at = Math.min(Date.parse(nextAt) || now, nextValidationTime(refusals, now, !mayHaveArrived))
  // The backoff begins anew, because the CA may see the new records a little later than we do.
  return { tags, nextAt: timeText(at), failures: 0, problem: '' }
}
