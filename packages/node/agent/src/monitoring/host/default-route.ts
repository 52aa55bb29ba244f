/**
 * Checks that the machine keeps its default route for IPv4. A node that has lost it looks healthy to the peers in its
 * subnet. Many nodes rightly have none, so only a route that this agent has seen is missed.
 */
import { closeSync, openSync, readSync } from 'node:fs'
import { defaultRoutes } from '@hivemind/api/host-address'
import type { Finding } from '../finding.ts'
import { finding } from '../problem-types/index.ts'
import { isWithheld } from './readings.ts'

/** The kernel lists default routes first, and a router may have a million others. */
const TABLE_BYTES_MAX = 2_048
/** What the table has in place of a device for a route of the type blackhole. */
const NO_DEVICE = '*'

export class DefaultRouteCheck {
  /** The device of the last default route that was seen. */
  #device: string | undefined
  #isPresent = false

  /** @param table - the beginning of /proc/net/route; null if the system has none */
  findings(node: string, table = readTable()): readonly Finding[] {
    if (table !== null) {
      const device = defaultRoutes(table, '').find(name => name !== NO_DEVICE)
      this.#isPresent = device !== undefined
      this.#device = device ?? this.#device
    }
    if (this.#isPresent || this.#device === undefined) return []
    return [finding('default-route-lost', `node/${node}`, { node, device: this.#device })]
  }
}

function readTable(): string | null {
  try {
    const bytes = Buffer.allocUnsafe(TABLE_BYTES_MAX)
    const file = openSync('/proc/net/route', 'r')
    try {
      return bytes.toString('latin1', 0, readSync(file, bytes))
    } finally {
      closeSync(file)
    }
  } catch (error) {
    if (isWithheld(error)) return null
    throw error
  }
}
