/** How `hivemind-lite services` shows instances. */
import type { LiteInstance, LiteSummary } from '@hivemind/api/health'
import { withPort } from '@hivemind/base'
import { renderTable, type Style } from '@hivemind/command/output'
import type { WatchedList, WatchedRow } from './changes.ts'

const PAINTS = { passing: 'green', failing: 'red', unknown: 'yellow' } as const
/** A node counts as alive a little before its instances have reached the voters. */
const REPORT_MS = 10_000

const nameOf = ({ service, instance }: LiteInstance): string =>
  instance === undefined ? service : `${service}/${instance}`
const keyOf = (one: LiteInstance): string => `${nameOf(one)} ${one.node}`
const endpointOf = ({ address, port, protocol }: LiteInstance): string => `${withPort(address, port)}/${protocol}`

export const byName = (one: LiteInstance, other: LiteInstance): number => (keyOf(one) < keyOf(other) ? -1 : 1)

const watchedInstance = (item: LiteInstance): WatchedRow => ({
  key: keyOf(item),
  item,
  text: `${keyOf(item)} ${endpointOf(item)} ${item.health}`,
  whenMissing: ({ mayLack }) => (mayLack(item.node) ? watchedInstance({ ...item, health: 'unknown' }) : null)
})

/** Voters keep instances only in memory. After their restart, even a complete list lacks those of silent members. */
export function watchedServices(
  instances: readonly LiteInstance[],
  members: LiteSummary['nodes'],
  isComplete: boolean
): WatchedList {
  const silent = new Set(
    members
      .filter(({ condition, sinceMs }) => (condition === 'alive' ? sinceMs < REPORT_MS : condition !== 'self'))
      .map(({ name }) => name)
  )
  return { rows: instances.map(watchedInstance), mayLack: node => !isComplete || silent.has(node) }
}

export const servicesTable = (instances: readonly LiteInstance[], style: Style): string =>
  renderTable(
    {
      columns: [{ title: 'SERVICE' }, { title: 'NODE' }, { title: 'ADDRESS' }, { title: 'HEALTH' }],
      rows: instances.map(one => [
        nameOf(one),
        one.node,
        endpointOf(one),
        { text: one.health, paint: PAINTS[one.health] }
      ]),
      empty: 'no services'
    },
    style
  )
