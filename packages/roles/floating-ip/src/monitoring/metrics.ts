/** Which addresses this node has. Pure. */
import { gauge, type Metric } from '@hivemind/role'
import type { View } from '../view.ts'

export const addressMetrics = ({ addresses }: View, isOnInterface: (ip: string) => boolean): readonly Metric[] => [
  gauge(
    'held',
    '1 if this node has an address on an interface, otherwise 0.',
    addresses.map(({ address: { name, ip } }) => [{ address: name }, Number(isOnInterface(ip))])
  )
]
