/** The problems and metrics of this node's services: a failing check, or a service that others cannot reach. Pure. */
import { gauge, type Metric, type Problem } from '@hivemind/role'
import { problem } from './problem-types.ts'
import type { Health, Service } from './service.ts'

export interface ServiceStatus {
  readonly service: Pick<Service, 'name' | 'port' | 'check'>
  readonly health: Health
  /** Set if the service accepts connections on 127.0.0.1, but refuses them at this address, which others use. */
  readonly refusedAt: string | null
}

export const serviceProblems = (services: readonly ServiceStatus[], node: string): readonly Problem[] =>
  services.flatMap(({ service: { name, port, check }, health, refusedAt }): Problem[] => {
    const { state, reason, since, needsHeader = false } = health
    const object = `service/${name}` as const
    if (state === 'failing') {
      // What a script prints may contain a secret, and problems are sent by mail.
      const why = check?.type === 'script' ? reason.split(': ')[0] ?? '' : reason
      return [problem('check-fails', object, { name, node, why, needsHeader }, { since })]
    }
    return refusedAt === null ? [] : [problem('loopback-only', object, { name, node, address: refusedAt, port })]
  })

export const serviceMetrics = (services: ReadonlyArray<Omit<ServiceStatus, 'refusedAt'>>): readonly Metric[] => [
  gauge('service_passing', '1 if a service of this node passes its check, otherwise 0.',
    services.map(({ service: { name }, health: { state } }) => [{ service: name }, Number(state === 'passing')]))
]
