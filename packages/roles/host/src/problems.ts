/** The problems and metrics of this node's services: a failing check, or a service that others cannot reach. Pure. */
import { gauge, type Metric, type Problem } from '@hivemind/role'
import { problem } from './problem-types.ts'
import { fullName, type Health, type InstanceName, type Service } from './service.ts'

export interface ServiceStatus {
  readonly service: Pick<Service, 'name' | 'id' | 'port' | 'check'>
  readonly health: Health
  /** Set if the service accepts connections on 127.0.0.1, but refuses them at this address, which others use. */
  readonly refusedAt: string | null
}

const objectOf = (service: InstanceName) => `service/${fullName(service)}` as const

export const serviceProblems = (services: readonly ServiceStatus[], node: string): readonly Problem[] =>
  services.flatMap(({ service, health, refusedAt }): Problem[] => {
    const { port, check } = service
    const { state, reason, since, needsHeader = false } = health
    const object = objectOf(service)
    if (state === 'failing') {
      // What a script prints may contain a secret, and problems are sent by mail.
      const why = check?.type === 'script' ? (reason.split(': ')[0] ?? '') : reason
      return [problem('check-fails', object, { service, node, why, needsHeader }, { since })]
    }
    return refusedAt === null ? [] : [problem('loopback-only', object, { service, node, address: refusedAt, port })]
  })

export const flappingProblems = (services: readonly InstanceName[], node: string): readonly Problem[] =>
  services.map(service => problem('check-flaps', objectOf(service), { service, node }))

export const serviceMetrics = (services: ReadonlyArray<Omit<ServiceStatus, 'refusedAt'>>): readonly Metric[] => [
  gauge(
    'service_passing',
    '1 if a service of this node passes its check, otherwise 0.',
    services.map(({ service: { name, id }, health: { state } }) => [
      { service: name, ...(id !== undefined && { id }) },
      Number(state === 'passing')
    ])
  )
]
