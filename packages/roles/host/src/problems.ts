/** Services of this node that fail their check, or pass it and cannot be reached. Pure. */
import type { Problem } from '@hivemind/role'
import type { Health, Service } from './service.ts'

export interface ServiceSituation {
  readonly service: Pick<Service, 'name' | 'port' | 'check'>
  readonly health: Health
  /** The address at which others look for it, if it refuses connections there and takes them on 127.0.0.1. */
  readonly refusedAt: string | null
}

export const serviceProblems = (services: readonly ServiceSituation[], node: string): readonly Problem[] =>
  services.flatMap(({ service: { name, port, check }, health: { state, reason, since }, refusedAt }): Problem[] => {
    const about = { object: `service/${name}`, severity: 'warning' } as const
    if (state === 'failing') {
      // What a script prints may contain a secret, and problems are sent by mail.
      const why = check?.type === 'script' ? reason.split(': ')[0] : reason
      // The reason quotes a header that may help.
      const needsHeader = check?.type === 'http' && /^HTTP \d+; /.test(reason)
      return [{
        ...about, type: 'check-fails', since, cause: `service ${name} on ${node} fails its check: ${why}`,
        remedy: needsHeader
          ? 'Register it again with the headers that its clients send: --check-header "NAME: VALUE"'
          : `Start it, or run there: hivemind service deregister ${name}`
      }]
    }
    return refusedAt === null ? [] : [{
      ...about, type: 'loopback-only',
      cause: `service ${name} on ${node} listens on 127.0.0.1 only, and others look for it at ${refusedAt}, port ${port}`,
      remedy: `Make the application listen on ${refusedAt} or on all addresses.`
    }]
  })
