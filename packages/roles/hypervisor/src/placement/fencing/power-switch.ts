/** Finds the way to switch a node off: the provider of its machine, or else the command of the settings. */
import { setTimeout as delay } from 'node:timers/promises'
import { CLOUD_NAMES, type CloudName, openPower, type ServerState } from '@hivemind/clouds'
import { MACHINE, pickFields, readRows, separatedByNat } from '@hivemind/contracts'
import { addressesOf } from '@hivemind/role'
import { run } from '@hivemind/system'
import { parseMachine } from '../config.ts'
import type { Host, PlacementContext, PlacementView } from '../view.ts'

/** Providers limit the rate of requests. */
const POLL_MS = 2_000
const MACHINE_PLACE = pickFields(MACHINE, 'pool', 'provider', 'instance')

export interface PowerSwitch {
  /** Whether the machine was off already. A command cannot tell. */
  readonly wasOff: boolean
  /** Resolves only when the machine is off. @returns how that is known */
  readonly switchOff: () => Promise<string>
}

interface Server {
  readonly provider: CloudName
  readonly id: string
  readonly isOfFleet: boolean
}

/**
 * Find the power switch of a node, without using it.
 *
 * @throws if the node has no switch, or if the switch may belong to another machine
 */
export async function findSwitch(host: Host, context: PlacementContext): Promise<PowerSwitch> {
  const server = serverOf(host, context)
  if (server !== null) return await providerSwitch(server, host, context)
  if (context.config.fence.command.length > 0) return commandSwitch(host, context)
  throw new Error(`neither fence.command nor fence.machines.${host.id} is set`)
}

/**
 * The server of a node at its provider. A joining node chooses its own name, so the name alone proves nothing. The
 * node's ID must be in the settings, or the node must also have the tag of the machine's pool.
 */
function serverOf({ id: node, name, tags }: Host, { config: { fence }, view }: PlacementContext): Server | null {
  const named = fence.machines?.[node]
  if (named !== undefined) return { ...parseMachine(named), isOfFleet: false }
  const machine = readRows(
    MACHINE_PLACE,
    [...view.rows.values()].filter(row => row.name === name)
  )[0]?.definition
  if (machine === undefined || machine.pool !== tags['pool'] || machine.instance === '') return null
  const provider = CLOUD_NAMES.find(one => one === machine.provider && fence.providers?.[one] !== undefined)
  return provider === undefined ? null : { provider, id: machine.instance, isOfFleet: true }
}

async function providerSwitch(server: Server, host: Host, context: PlacementContext): Promise<PowerSwitch> {
  const {
    config: {
      fence: { providers = {}, timeoutSeconds }
    },
    cluster,
    secret,
    signal
  } = context
  const { provider, id } = server
  const power = await openPower(provider, { config: { providers }, secret, signal })
  const found = await power.read(id, cluster.id)
  const mismatch = mismatchOf(server, found, host, context.view)
  if (mismatch !== null) throw new Error(`the machine ${provider}:${id} ${mismatch}`)
  return {
    wasOff: found.isOff,
    async switchOff() {
      const askOutcome = found.isOff ? null : await power.cut(id)
      const deadline = performance.now() + timeoutSeconds * 1_000
      for (;;) {
        const { isOff, status } = await power.read(id, cluster.id)
        if (isOff) return `${provider} reports that the machine ${id} is off`
        if (performance.now() > deadline) {
          const outcome = await askOutcome?.().catch(({ message }: Error) => message)
          throw new Error(
            `the machine ${provider}:${id} is still on after ${timeoutSeconds} seconds, with the status ` +
              `"${status}"${outcome === undefined ? '' : `; ${outcome}`}`
          )
        }
        await delay(POLL_MS, undefined, { signal })
      }
    }
  }
}

/**
 * Why the server may not be that of this node, or null. An operator can edit a `machine` resource, and an admin can mix
 * up two IDs. So the provider's labels or addresses are compared with the node.
 */
function mismatchOf({ isOfFleet }: Server, found: ServerState, host: Host, { members }: PlacementView): string | null {
  if (isOfFleet) return found.machine === host.name ? null : `lacks the labels of ${host.name} in this cluster`
  const owners = [...members.values()].filter(member => addressesOf(member).some(ip => found.addresses.includes(ip)))
  const [other] = owners
  return other === undefined || owners.some(({ id }) => id === host.id) ? null : `has the address of ${other.name}`
}

function commandSwitch(host: Host, { config: { fence }, self, view, signal }: PlacementContext): PowerSwitch {
  const { id, name } = host
  if (separatedByNat(view.members.get(self.id) ?? {}, host) && fence.command.some(word => word.includes('{address}')))
    throw new Error(`${name} is behind NAT, so {address} in fence.command may be another machine; use {name} or {id}`)
  const [address = ''] = addressesOf(view.members.get(id) ?? { addresses: [] })
  const [program = '', ...words] = fence.command.map(word =>
    word.replaceAll('{name}', name).replaceAll('{id}', id).replaceAll('{address}', address)
  )
  return {
    wasOff: false,
    async switchOff() {
      await run(program, words, { timeoutMs: fence.timeoutSeconds * 1_000, signal })
      return `${program} has switched it off`
    }
  }
}
