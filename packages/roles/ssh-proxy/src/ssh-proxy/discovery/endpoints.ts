/** Where clients reach each proxy, as it publishes that. Pure. */
import { type FeedRow, ipFamily, type MemberRow, NAMES, parseHostPort } from '@hivemind/role'
import * as z from 'zod'
import { addressOf, type Config } from '../config.ts'
import { isPublicAddress } from '../gate/targets.ts'

/** These texts come from other nodes, and go into a customer's command line and known_hosts. */
const endpointSchema = z.object({
  /** Null if the node advertises nothing that ssh could use. */
  host: z
    .string()
    .refine(text => ipFamily(text) !== 0 || /^[A-Za-z0-9][\w.-]{0,252}$/.test(text))
    .nullable(),
  /** Type and key, as in a .pub file. */
  hostKey: z.string().regex(/^[\w@.-]{1,64} [A-Za-z0-9+/=]{1,3000}$/),
  /** Whether that key comes from the secret. */
  isKeyShared: z.boolean(),
  /** The account that all users share; null if each has her own. */
  account: z.string().regex(NAMES.account.pattern).nullable(),
  isHidden: z.boolean(),
  isDraining: z.boolean()
})
export type Endpoint = z.output<typeof endpointSchema>

/** A proxy that runs on a reachable node. */
export interface RunningProxy extends Pick<Endpoint, 'isHidden' | 'isDraining'> {
  readonly id: string
  readonly name: string
  readonly isVoter: boolean
  readonly hasRoom: boolean
  /** Null until it has published one that it may claim. */
  readonly endpoint: Endpoint | null
}

/** @param published - its facts about users */
export function proxyOf(member: MemberRow, published: FeedRow | undefined, hasRoom: boolean): RunningProxy {
  const { id, name, isVoter = false, isBehindNat = false, isDraining = false } = member
  const { data } = endpointSchema.safeParse(published?.facts['endpoint'])
  const endpoint = data !== undefined && mayClaim(member, data.host) ? data : null
  return {
    id,
    name,
    isVoter,
    hasRoom,
    endpoint,
    isHidden: isBehindNat && endpoint?.isHidden !== false,
    isDraining: isDraining || endpoint?.isDraining === true
  }
}

/** A name must be one that the log has for the node. The setting `address` is always an IP address. */
const mayClaim = ({ addresses }: MemberRow, host: string | null): boolean =>
  host === null || ipFamily(host) !== 0 || addresses.flatMap(hostIn).includes(host)

/** Whether clients outside any NAT can log in there, even if it is full. */
export const isOpenToAll = ({ isHidden, isDraining }: RunningProxy): boolean => !isHidden && !isDraining

/** What a node knows about its place in the network. */
export interface Place {
  /** The first IP address that it advertises, if it has one. */
  readonly address?: string
  /** The advertised address or name that most clients can reach. */
  readonly host?: string
  readonly isBehindNat?: true
}

/** A public IP address, or else any, or else a name. */
export function bestHostOf({ addresses }: Pick<MemberRow, 'addresses'>): string | undefined {
  const hosts = addresses.flatMap(hostIn).filter(host => !isWildcard(host))
  return hosts.find(isPublicAddress) ?? hosts.find(host => ipFamily(host) !== 0) ?? hosts[0]
}

function hostIn(address: string): readonly string[] {
  try {
    return [parseHostPort(address).host]
  } catch {
    return []
  } // A multiaddress.
}

const isWildcard = (address: string): boolean => /^[0.:]+$/.test(address)

/** The only address of a proxy; undefined if it listens on all of its node. */
export function onlyAddressOf(config: Pick<Config, 'address'>, node: string, place: Place): string | undefined {
  const address = addressOf(config, node, place.address)
  return address === undefined || isWildcard(address) ? undefined : address
}

/** Whether only clients behind the same router reach a proxy. A node behind NAT may also have a public address. */
export const isHidden = (config: Pick<Config, 'address'>, node: string, place: Place): boolean =>
  place.isBehindNat === true && !isPublicAddress(onlyAddressOf(config, node, place) ?? '')
