/** A check of `hivemind doctor`: whether the name servers answer everybody. */

import type { Role } from '@hivemind/api'
import type { DoctorExtension } from '@hivemind/command/clients'
import type { CheckRow } from '@hivemind/command/health'
import { hivemind, shellLine } from '@hivemind/role'

/** All addresses of a node: `0.0.0.0:53`, `[::]:53`. */
const ANY = /^(?:0\.0\.0\.0|\[::\]):\d+$/

/** @returns no row for a cluster without name servers */
function nameServerRows(roles: ReadonlyArray<Pick<Role, 'name' | 'config'>>): readonly CheckRow[] {
  const config = roles.find(({ name }) => name === 'dns')?.config as Readonly<Record<string, unknown>> | undefined
  if (config === undefined) return []
  const { listen, clients } = config
  const addresses = Object.values(typeof listen === 'string' ? [listen] : (Object(listen) as object))
  if (clients !== undefined || !addresses.some(address => ANY.test(String(address))))
    return [
      [
        'name servers',
        'ok',
        `they answer ${Array.isArray(clients) ? clients.join(', ') : 'everybody who reaches them'}`
      ]
    ]
  return [
    [
      'name servers',
      'warning',
      'they listen on all addresses, and answer any client',
      'Answer only private addresses and the networks of the nodes: ' +
        shellLine(hivemind`role update dns --config ${JSON.stringify({ ...config, clients: ['local'] })}`)
    ]
  ]
}

export const doctor: DoctorExtension = { checks: nameServerRows }
