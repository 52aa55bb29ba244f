/** Finds the members of a cluster, and the machines behind them. */
import { parseHostPort, withPort } from '@hivemind/base'
import * as z from 'zod'
import { refusal } from './errors.ts'
import { type Machine, type Surveyed, surveyMachines, type Tools } from './machine/machine.ts'

const member = z.object({
  id: z.string(),
  name: z.string(),
  addresses: z.array(z.string()),
  version: z.string(),
  wanted: z.string(),
  condition: z.string(),
  tags: z.record(z.string(), z.string()).optional(),
  behindNat: z.boolean().optional()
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
  /** A voter whose agent answers. */
  readonly seed: Machine
  /** The members that ssh has reached. */
  readonly machines: readonly Machine[]
  /** Why ssh has not reached the other members. */
  readonly failures: readonly string[]
}

export const isUp = ({ condition }: Member): boolean => condition !== 'unreachable' && condition !== 'unknown'
export const isDialable = (one: Member): boolean => isUp(one) && one.behindNat !== true
export const isVoter = ({ wanted }: Member): boolean => wanted === 'voter'
export const isOfPool = ({ tags }: Pick<Member, 'tags'>): boolean => tags?.['pool'] !== undefined
export const hostsOf = ({ addresses }: Member): string[] => addresses.map(address => parseHostPort(address).host)

export const machineOf = <One extends Surveyed>({ id }: Member, machines: readonly One[]): One | undefined =>
  machines.find(({ survey }) => survey.agent?.node === id)

export const listMembers = async (machine: Machine): Promise<Member[]> =>
  (await machine.ask(['member', 'list'], z.object({ items: z.array(member) }))).items

/**
 * Survey the members beside those that the user has named, except the machines of pools. A plain node may have been
 * broken into, so the list of members comes from a voter.
 *
 * @throws {HivemindError} HIVE_INSTALL_REFUSED when no voter answers, or a named machine is the copy of a member
 */
export async function findCluster(known: KnownCluster, named: readonly Machine[], tools: Tools): Promise<Cluster> {
  const search = new MemberSearch(known, named, tools)
  const { seed, members } = await search.askVoter()
  const machines: Machine[] = []
  for (const member of members) {
    const machine = await search.find(member, members)
    if (machine !== undefined) machines.push(machine)
  }
  const copies = members.flatMap(member =>
    named
      .filter(one => claims(one, member) && one.survey.identity !== machineOf(member, machines)?.survey.identity)
      .map(
        ({ destination }) =>
          `${destination}: it has the identity of node ${member.name}, which is at ` +
          `${member.addresses.join(', ')}; if it is a clone, run hivemind agent stop --guests and ` +
          'hivemind agent reset --yes there'
      )
  )
  if (copies.length > 0) throw refusal(...copies)
  return { id: known.id, members, seed, machines, failures: search.failures }
}

const claims = ({ survey }: Surveyed, { id }: Member): boolean => survey.agent?.node === id

/** Finds the machines of members over ssh, and logs in to each destination once. */
class MemberSearch {
  readonly failures: string[] = []
  readonly #known: KnownCluster
  readonly #named: readonly Machine[]
  readonly #tools: Tools
  readonly #visited: Map<string, Machine | undefined>

  constructor(known: KnownCluster, named: readonly Machine[], tools: Tools) {
    this.#known = known
    this.#named = named
    this.#tools = tools
    this.#visited = new Map(named.map(machine => [machine.destination, machine]))
  }

  /** Named voters come first, because a new context leads to the voter that answers. */
  async askVoter(): Promise<Pick<Cluster, 'seed' | 'members'>> {
    const listed = await this.#firstList()
    const named = this.#named.flatMap(machine => listed.filter(member => claims(machine, member)))
    for (const voter of [...new Set([...named, ...listed.filter(isUp), ...listed])].filter(isVoter)) {
      const seed = await this.find(voter, listed)
      const members = seed && (await this.#list(seed))
      if (seed !== undefined && members !== undefined) return { seed, members }
    }
    throw refusal(
      ...new Set(this.failures),
      `no voter of the cluster ${this.#known.id} answers over ssh; add a voter to the command or, if that cluster ` +
        'is gone, remove its context with hivemind context remove'
    )
  }

  /**
   * A member counts by the ID on its disk, since an address may have gone to another machine. But a clone has that ID
   * too, and any machine can claim it. So the machine at the member's usual destination goes before a named one.
   */
  async find(member: Member, members: readonly Member[]): Promise<Machine | undefined> {
    const ofPlainNodes = members.filter(one => !isVoter(one)).map(one => this.#destinationOf(one))
    const named = this.#named.filter(
      one => claims(one, member) && !(isVoter(member) && ofPlainNodes.includes(one.destination))
    )
    const usual = await this.#visit(this.#destinationOf(member))
    const first = named.find(({ survey }) => survey.identity === usual?.survey.identity) ?? usual
    const candidates = first !== undefined && claims(first, member) ? [...new Set([first, ...named])] : named
    const atAddress = candidates.find(({ survey }) => hostsOf(member).some(host => survey.addresses.includes(host)))
    if (atAddress !== undefined || !isUp(member)) return atAddress ?? candidates[0]
    // Behind NAT no machine has the member's address. The agent of a refused copy does not run.
    for (const machine of candidates) if ((await this.#list(machine)) !== undefined) return machine
    return undefined
  }

  /** Who votes, according to the context, or else to the machine that this computer has known longest. */
  async #firstList(): Promise<readonly Member[]> {
    const { id, members, destinations } = this.#known
    if (members.length > 0) return members
    for (const destination of new Set([...Object.values(destinations), ...this.#visited.keys()])) {
      const machine = await this.#visit(destination)
      const agent = machine?.survey.agent
      const listed = machine !== undefined && agent?.cluster === id && agent.node !== '' && (await this.#list(machine))
      if (listed) return listed
    }
    return []
  }

  #destinationOf(member: Member): string | undefined {
    return this.#known.destinations[member.id] ?? (isOfPool(member) ? undefined : asRoot(member))
  }

  async #list(machine: Machine): Promise<Member[] | undefined> {
    return await listMembers(machine).catch(({ message }: Error) => void this.failures.push(message))
  }

  async #visit(destination: string | undefined): Promise<Machine | undefined> {
    if (destination === undefined) return undefined
    if (!this.#visited.has(destination)) {
      const {
        machines: [machine],
        failures
      } = await surveyMachines([destination], this.#tools)
      this.#visited.set(destination, machine)
      this.failures.push(...failures)
    }
    return this.#visited.get(destination)
  }
}

/** The default ssh destination of a member. It has no port, so that the user's configuration of ssh decides. */
const asRoot = (one: Member): string => `root@${withPort(hostsOf(one)[0] ?? one.name, 0).replace(/:0$/, '')}`
