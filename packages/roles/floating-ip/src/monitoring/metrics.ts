/** Which addresses this node has. Pure. */
import { gauge, type Metric } from '@hivemind/role'
import type { View } from '../view.ts'

export const addressMetrics = ({ addresses }: View, isOnInterface: (ip: string) => boolean): readonly Metric[] => [
  gauge(
    'held',
    '1 if the address is assigned to an interface on this node, otherwise 0.',
    addresses.map(({ address: { name, ip } }) => [{ address: name }, Number(isOnInterface(ip))])
  )
]
