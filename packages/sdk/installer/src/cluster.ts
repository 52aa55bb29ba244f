/** Finds the members of a cluster, and the machines behind them. */
import { parseHostPort, withPort } from '@hivemind/base'
import * as z from 'zod'
import { refusal } from './errors.ts'
import { type Machine, type Surveyed, surveyMachines, type Tools } from './machine/machine.ts'

const member = z.object({
  id: z.string(), name: z.string(), addresses: z.array(z.string()), version: z.string(), wanted: z.string(),
  condition: z.string(), tags: z.record(z.string(), z.string()).optional()
})
export type Member = z.output<typeof member>

/** What this computer knows of a cluster before it connects to a machine. */
export interface KnownCluster {
  readonly id: string
  /** The destinations that earlier runs have used, by node ID. */
  readonly destinations: Readonly<Record<string, string>>
  /** Empty if the API of the cluster does not answer here, as behind a jump host. */
  readonly members: readonly Member[]
}

export interface Cluster {
  readonly id: string
  readonly members: readonly Member[]
  /** A member whose agent answers. */
  readonly seed: Machine
  /** The members that ssh has reached. */
  readonly machines: readonly Machine[]
  /** Why ssh has not reached the other members. */
  readonly failures: readonly string[]
}

export const isUp = ({ condition }: Member): boolean => condition !== 'unreachable' && condition !== 'unknown'
export const isOfPool = ({ tags }: Member): boolean => tags?.['pool'] !== undefined
export const hostsOf = ({ addresses }: Member): string[] => addresses.map(address => parseHostPort(address).host)

export const machineOf = <One extends Surveyed>({ id }: Member, machines: readonly One[]): One | undefined =>
  machines.find(({ survey }) => survey.agent?.node === id)

export const listMembers = async (machine: Machine): Promise<Member[]> =>
  (await machine.ask(['member', 'list'], z.object({ items: z.array(member) }))).items

/**
 * Survey the members beside those that the user has named, except the machines of pools. A member counts by the ID on
 * its disk, since an address may have gone to another machine.
 *
 * @throws {HivemindError} HIVE_INSTALL_REFUSED when no member answers
 */
export async function findCluster (known: KnownCluster, named: readonly Machine[], tools: Tools): Promise<Cluster> {
  const { id, destinations } = known
  const isMember = ({ survey: { agent } }: Machine): boolean => agent?.cluster === id && agent.node !== ''
  const [machines, failures]: [Machine[], string[]] = [named.filter(isMember), []]
  const tried = new Set(named.map(({ destination }) => destination))
  const visit = async (destination: string): Promise<Machine[]> => {
    const found = await surveyMachines(tried.has(destination) ? [] : [destination], tools)
    tried.add(destination)
    machines.push(...found.machines.filter(isMember))
    failures.push(...found.failures)
    return found.machines.filter(isMember)
  }
  const missing = (members: readonly Member[]): string[] =>
    members.filter(one => machineOf(one, machines) === undefined)
      .flatMap(one => destinations[one.id] ?? (isOfPool(one) ? [] : asRoot(one)))
  async function* seeds (): AsyncGenerator<Machine> {
    yield* named.filter(isMember)
    for (const destination of [...missing(known.members), ...Object.values(destinations)])
      yield* await visit(destination)
  }
  const silent: string[] = []
  for await (const seed of seeds()) {
    const members = await listMembers(seed).catch(({ message }: Error) => void silent.push(message))
    if (members === undefined) continue
    for (const destination of missing(members)) await visit(destination)
    return { id, members, seed, machines, failures }
  }
  throw refusal(...failures, ...silent, `no node of the cluster ${id} answers over ssh; name one as well, or, if that ` +
    'cluster is gone, remove its context with hivemind context remove')
}

/** The default ssh destination of a member. It has no port, so that the user's configuration of ssh decides. */
const asRoot = (one: Member): string => `root@${withPort(hostsOf(one)[0] ?? one.name, 0).replace(/:0$/, '')}`
