/** The health of the services of this node, as metrics. Pure. */
import { gauge, type Metric } from '@hivemind/role'
import type { ServiceSituation } from './problems.ts'

export const serviceMetrics = (services: ReadonlyArray<Omit<ServiceSituation, 'refusedAt'>>): readonly Metric[] => [
  gauge('service_passing', '1 if a service of this node passes its check, otherwise 0.',
    services.map(({ service: { name }, health: { state } }) => [{ service: name }, Number(state === 'passing')]))
]
