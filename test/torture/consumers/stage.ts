/** What the faults of the run act on, and the steps that they share. */
import { setTimeout as pause } from 'node:timers/promises'
import { draw, type RandomSource } from '@hivemind/base'
import { cutsBetween } from '../../rig/hosts/network.ts'
import type { Site } from '../../rig/index.ts'
import { until } from '../../rig/until.ts'
import type { HeldStatement } from './database-proxy.ts'
import type { Deployment } from './examples/deployment.ts'
import { type DatabaseServer, LOOPBACK, NODES, roleOn } from './site.ts'
import type { Team } from './team/team.ts'
import type { Workload } from './workload.ts'

export interface Stage {
  readonly site: Site
  readonly server: DatabaseServer
  readonly examples: Deployment
  readonly workload: Workload
  readonly team: Team
  readonly chance: RandomSource
}

/** @returns null if it has missed its moment, and must be tried again */
export type Fault = (stage: Stage) => Promise<string | null>
/** Takes a node away while something is awaited. */
export type Outage = (site: Site, node: string, meanwhile: () => Promise<unknown>) => Promise<void>

export function pick<Item>(chance: RandomSource, items: readonly Item[]): Item {
  return items[draw(chance, items.length)] as Item
}

export const othersThan = (node: string): string[] => NODES.filter(other => other !== node)

export const senderOf = ({ network }: Site, { senderIp }: HeldStatement): string =>
  NODES.find(node => network.ip(node) === senderIp) ?? senderIp

export const killed: Outage = async (site, node, meanwhile) => {
  await site.node(node).kill()
  await meanwhile()
  await site.node(node).start()
}

const cutFrom =
  (hostsOf: (node: string) => readonly string[]): Outage =>
  async ({ network }, node, meanwhile) => {
    network.cut(cutsBetween([node], hostsOf(node)))
    await meanwhile().finally(() => network.cut([]))
  }

/** The node still reaches the database. */
export const cutOff = cutFrom(othersThan)
export const unplugged = cutFrom(node => [...othersThan(node), 'db'])

export const restartDatabase: Fault = async ({ server, chance }) => {
  const downMs = draw(chance, 2_000)
  await server.postgres.crash()
  await pause(downMs)
  await server.postgres.serve([LOOPBACK])
  return `after ${downMs} ms`
}

/** Wait until a role works on another node. @param name - a function if the role may be renamed meanwhile */
export const successorOf = (site: Site, name: string | (() => string), node: string): Promise<string> =>
  until(`a successor of ${node}`, async () => {
    await pause(200)
    const role = typeof name === 'string' ? name : name()
    for (const other of othersThan(node)) if ((await roleOn(site, role, other)).here?.state === 'ready') return other
    return null
  })

/** An election or a node that has only just returned may refuse the move, so it is asked for until it holds. */
export async function move(site: Site, name: string, to: string): Promise<void> {
  await until(`${name} to move to ${to}`, () =>
    site.node(to).client.call('role-move', { params: { name }, body: { to } })
  )
}
