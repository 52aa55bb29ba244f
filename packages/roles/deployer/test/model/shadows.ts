/** What the balancer of the model does with shadows: it sends copies to their candidates, and publishes its tallies. */
import { SHADOW, SHADOW_COUNTS, type ShadowCounts, type ShadowTally, shadowFactName } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { readRow } from '../../src/state/applications.ts'
import { listOf } from '../../src/state/snapshot.ts'
import type { Container } from './node.ts'

const NOTHING = Object.fromEntries(SHADOW_COUNTS.map(name => [name, 0])) as ShadowCounts

export class ModelShadows {
  rows: readonly ResourceRow[] = []
  facts: Readonly<Record<string, ShadowTally>> = {}

  get isHolding(): boolean {
    return this.rows.some(({ definition }) => definition['held'] && !definition['report'])
  }

  send(requests: number, containers: readonly Container[], now: number): void {
    this.facts = Object.fromEntries(
      this.rows.flatMap(row => {
        const { to, held, report } = readRow(SHADOW, row) ?? {}
        if (report !== undefined) return []
        const candidate = containers.find(
          one =>
            one.answers(now) &&
            one.behaviour !== 'fails-test' &&
            listOf<{ name: string }>(one.row.definition['services']).some(({ name }) => to?.[0] === `service:${name}`)
        )
        const compared = (this.facts[shadowFactName(row.id)]?.compared ?? 0) + (held || !candidate ? 0 : requests)
        const differing =
          (this.facts[shadowFactName(row.id)]?.differing ?? 0) +
          (!held && candidate?.behaviour === 'differs' ? requests : 0)
        const fields = [{ path: 'GET /', field: 'price', differing, confirmed: 0, noise: 0, unjudged: 0 }]
        const slower = candidate?.behaviour === 'lags' ? compared : 0
        const paths = [{ path: 'GET /', requests: compared, compared, slower }]
        const problem = candidate === undefined ? 'no candidate is ready' : ''
        const tally = { ...NOTHING, compared, differing, fields, paths, problem, oldTimes: {}, candidateTimes: {} }
        return [[shadowFactName(row.id), { ...tally, version: row.version }]]
      })
    )
  }
}
