/**
 * What the role adds to the command line: the commands that work with recorded requests or report on a shadow, the
 * section `routes`, and its part of `why` and `node drain`.
 */
import type { RoleClient } from '@hivemind/command/clients'

export const client: RoleClient = {
  commands: {
    'route record': async () => (await import('./record.ts')).routeRecord,
    'route replay': async () => (await import('./replay.ts')).routeReplay,
    'route calibrate': async () => (await import('./calibrate.ts')).routeCalibrate,
    'shadow report': async () => (await import('./shadow.ts')).shadowReport
  },
  extends: {
    configuration: async () => (await import('./section.ts')).section,
    why: async () => (await import('./why.ts')).why,
    'node drain --undo': async () => (await import('./readiness.ts')).waitForBalancer
  },
  overrides: {
    'nginx shadow-start': {
      riskyFlag: {
        flag: 'isolated',
        action:
          'send every write of the route to a target that hivemind has not isolated. If the target reaches a ' +
          'real database, payment service or mail server, each order, payment or mail happens twice'
      }
    }
  }
}
