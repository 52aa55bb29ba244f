/**
 * Connects to the ports of new machines, so that none gets clients who would be stopped by a firewall.
 *
 * For single TCP ports in the pool's `ports`, a refused connection is enough. If the pool has no `portCheck`, or the
 * holder cannot load a role, the machine gets clients after 90 seconds anyway, with the problem `machine-not-reached`.
 */
import { setTimeout } from 'node:timers/promises'
import type { Instance } from '@hivemind/clouds'
import type { NeedsOfRoles } from '@hivemind/role'
import { runProbe } from '@hivemind/system'
import type { Obstacle } from '../marks.ts'
import type { MachineDefinition, MachineRow, PoolRow } from '../pool.ts'
import { REASON_PREFIXES, toleratesClosedPorts } from '../stored.ts'
import type { FleetContext } from '../view.ts'
import { unreadyRoles } from './machine-records.ts'

const CONNECT_MS = 3_000
/** A check that takes longer goes on in the background: other machines must not wait for a firewall. */
const WAIT_MS = 200

type RolePort = NeedsOfRoles['ports'][number]
/** What is written about a machine that was reached. */
export type Reached = Pick<MachineDefinition, 'publicAddress' | 'publicPorts' | 'unchecked'>
/** Why a machine is not ready yet. */
export interface Delay {
  readonly reason: string
  readonly obstacle?: Obstacle
}

export interface Candidate {
  readonly machine: MachineRow
  readonly instance: Instance | undefined
  /** Whether the machine has waited so long that only `portCheck: on` still holds it back. */
  readonly hasWaited: boolean
}

/** A port, and the addresses at one of which it must answer. */
interface Target {
  readonly port: number
  readonly hosts: readonly string[]
  readonly mustListen: boolean
}

/** As in the `ports` of a pool. */
export const portText = ({ port, protocol }: RolePort): string => `${port}/${protocol}`

export class PortChecks {
  readonly #running = new Map<string, Promise<void>>()
  readonly #results = new Map<string, Reached | Delay>()

  /** @returns null while the first check goes on */
  async check(candidate: Candidate, context: FleetContext): Promise<Reached | Delay | null> {
    const { name } = candidate.machine
    const last = this.#results.get(name)
    if (!this.#running.has(name) && (last === undefined || 'reason' in last)) {
      const running = reach(candidate, context).catch((error: Error) => ({ reason: unknownText(error.message) }))
      this.#running.set(
        name,
        running.then(result => {
          this.#running.delete(name)
          this.#results.set(name, result)
        })
      )
    }
    await Promise.race([this.#running.get(name), setTimeout(WAIT_MS, undefined, { ref: false })])
    return this.#results.get(name) ?? null
  }

  keepOnly(machines: readonly MachineRow[]): void {
    for (const name of this.#results.keys()) if (!machines.some(one => one.name === name)) this.#results.delete(name)
  }
}

const unknownText = (why: string): string => `its ports are not known: ${why.slice(0, 300)}`

async function reach({ machine, instance, hasWaited }: Candidate, context: FleetContext): Promise<Reached | Delay> {
  const { view, membership, self, signal } = context
  const pool = view.pools.find(({ name }) => name === machine.pool)
  const own = view.nodes.find(({ name }) => name === machine.name)?.addresses ?? []
  const address = !(machine.network ?? pool?.network) ? undefined : instance === undefined ? null : instance.address
  if (address === null) return { reason: 'the provider lists no public address for it yet' }
  const {
    ports,
    problems: [problem]
  } = await membership.needsOf({ pool: machine.pool })
  const isNeeded = pool?.portCheck !== 'off' || address !== undefined
  // The ports of a role that fails to load here are unknown. The agent tries again after a minute, so wait, but not for
  // ever: the role may work on the machine.
  const unknown = problem !== undefined && isNeeded ? unknownText(problem) : ''
  if (unknown !== '' && !hasWaited) return { reason: unknown }
  const targets = pool?.portCheck === 'off' ? [] : targetsOf(ports, pool, own, address === undefined ? own : [address])
  const closed = (await Promise.all(targets.map(async target => await problemOf(target, signal)))).flat()
  const why =
    closed.length === 0
      ? ''
      : `${REASON_PREFIXES.unreached}${self.name} cannot connect to ${closed.join(', ')}`.slice(0, 400)
  if (why !== '' && (!toleratesClosedPorts(pool) || !hasWaited || (await unreadyRoles(machine, context)) !== null))
    return { reason: why, obstacle: 'unreached' }
  const unchecked = why || unknown
  const publicPorts = [
    ...new Set([...ports.filter(({ from }) => from === 'clients').map(portText), ...(pool?.ports ?? [])])
  ]
  return {
    ...(address === undefined ? {} : { publicAddress: address, publicPorts }),
    ...(unchecked === '' ? {} : { unchecked })
  }
}

/**
 * The ports to check. UDP is skipped because it need not answer, and ranges because it is unknown which port listens.
 */
function targetsOf(
  ports: readonly RolePort[],
  pool: PoolRow | undefined,
  own: readonly string[],
  outer: readonly string[]
): readonly Target[] {
  const ofRoles = ports
    .filter(({ protocol, onDemand }) => protocol === 'tcp' && !onDemand)
    .map(({ port, from }) => ({ port, hosts: from === 'nodes' ? own : outer, mustListen: true }))
  const added = (pool?.ports ?? [])
    .filter(text => /^\d+(\/tcp)?$/.test(text))
    .map(text => ({ port: Number.parseInt(text, 10), hosts: outer, mustListen: false }))
  return [...ofRoles, ...added.filter(({ port }) => !ofRoles.some(one => one.port === port))].filter(
    ({ hosts }) => hosts.length > 0
  )
}

/** Probe one port. A firewall drops packets, so a refused connection shows that the machine was reached. */
async function problemOf({ port, hosts, mustListen }: Target, signal: AbortSignal): Promise<readonly string[]> {
  const results = await Promise.all(
    hosts.map(async host => await runProbe({ type: 'tcp', host, port }, { timeoutMs: CONNECT_MS, signal }))
  )
  const isReached = results.some(({ ok, reason }) => ok || (!mustListen && reason.includes('ECONNREFUSED')))
  return isReached ? [] : [`port ${port} of ${hosts[0]} (${results[0]?.reason})`]
}
