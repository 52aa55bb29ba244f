/** How `hivemind-lite services` shows instances. */
import type { LiteInstance } from '@hivemind/api/health'
import { withPort } from '@hivemind/base'
import { renderTable, type Style } from '@hivemind/command/output'
import type { WatchedRow } from './changes.ts'

const PAINTS = { passing: 'green', failing: 'red', unknown: 'yellow' } as const

const nameOf = ({ service, instance }: LiteInstance): string =>
  instance === undefined ? service : `${service}/${instance}`
const keyOf = (one: LiteInstance): string => `${nameOf(one)} ${one.node}`
const endpointOf = ({ address, port, protocol }: LiteInstance): string => `${withPort(address, port)}/${protocol}`

export const byName = (one: LiteInstance, other: LiteInstance): number => keyOf(one) < keyOf(other) ? -1 : 1

export const watchedInstance = (item: LiteInstance): WatchedRow =>
  ({ key: keyOf(item), item, text: `${keyOf(item)} ${endpointOf(item)} ${item.health}` })

export const servicesTable = (instances: readonly LiteInstance[], style: Style): string => renderTable({
  columns: [{ title: 'SERVICE' }, { title: 'NODE' }, { title: 'ADDRESS' }, { title: 'HEALTH' }],
  rows: instances.map(one => [nameOf(one), one.node, endpointOf(one), { text: one.health, paint: PAINTS[one.health] }]),
  empty: 'no services'
}, style)
