/**
 * Runs a site on a public node and two nodes behind NAT, first with routers that keep ports and then with random ones.
 *
 * Uses agents, network namespaces, WireGuard, runc and nginx. Call `enterOwnNetwork` first.
 */

import type { Cycle } from '../fault.ts'
import { natSite, problemsOf, siteUnavailable } from './site.ts'
import { withKeptPorts, withRandomPorts } from './stages.ts'

const KINDS = ['kept-ports', 'random-ports'] as const

/** A stage that cannot go on is the last one, and has the problems of the cluster among its errors. */
export async function* runStages(kind: (typeof KINDS)[number], quietMs: number): AsyncIterable<Cycle> {
  const site = natSite(kind === 'random-ports' ? { kind } : {})
  try {
    yield* (kind === 'random-ports' ? withRandomPorts : withKeptPorts)(site, quietMs)
  } catch (error) {
    yield { summary: 'the next stage breaks off', errors: [String(error), ...(await problemsOf(site).catch(() => []))] }
  } finally {
    await site.stop()
  }
}

/** @param minutes - the quiet time of each site @returns the number of violations */
export async function tortureNat(say: (line: string) => void, minutes: number): Promise<number> {
  const lacking = siteUnavailable()
  if (lacking !== false) throw new Error(`a site behind NAT ${lacking}`)
  let violations = 0
  for (const kind of KINDS) {
    for await (const { summary, errors } of runStages(kind, minutes * 60_000)) {
      say([`${kind}: ${summary}`, ...errors.slice(0, 10).map(error => `  VIOLATION: ${error}`)].join('\n'))
      violations += errors.length
    }
  }
  say(`NAT: ${violations} violations`)
  return violations
}
