/** The interfaces that each file in `providers/` implements, and the labels by which a cluster finds its machines. */
import type { Action, HttpClient } from './http-client.ts'

export interface Cloud {
  /** Its name in prose. */
  readonly title: string
  /** Base URL of its public API, for help texts. */
  readonly url: string
  readonly servers: (http: HttpClient) => Provider
  readonly addresses: (http: HttpClient) => Addresses
  readonly power: (http: HttpClient) => Power
}

export interface ServerState {
  /** False while the server is still powering off. */
  readonly isOff: boolean
  /** Its state in the provider's words. */
  readonly status: string
  /** Its public and private IPv4 addresses. */
  readonly addresses: readonly string[]
  /** The `machine` resource on its label; null if it lacks the label of the cluster. */
  readonly machine: string | null
}

/** The power switches of the servers of an account. */
export interface Power {
  /** @throws {ProviderError} also for an unknown server, which may well run in another account */
  readonly read: (id: string, cluster: string) => Promise<ServerState>
  /**
   * Cut the power without a shutdown. It resolves when the request is accepted, so only `read` tells the result.
   *
   * @returns a function that asks what has become of the request; null if the provider does not tell
   */
  readonly cut: (id: string) => Promise<(() => Promise<string>) | null>
}

/** An address, and the ids of the server that it is sent to now and of the one that is to get it. */
export interface Assignment {
  readonly id: string
  readonly present: string | null
  readonly wanted: string
}

/** Addresses that a provider reserves for an account, and sends to one of its servers. */
export interface Addresses {
  /** @throws when the account has no such address or server */
  readonly find: (ip: string, server: string) => Promise<Assignment>
  /** Resolves when the provider has finished. @throws when it has failed, also after it accepted the request */
  readonly assign: (assignment: Assignment) => Promise<void>
}

/** @param what - names the rows in the error */
export function only<Row>(rows: readonly Row[], what: string): Row {
  const [row] = rows
  if (row !== undefined && rows.length === 1) return row
  throw new Error(`the account has ${rows.length} ${what}, expected one`)
}

/** A machine to create. The provider labels it with its name and the cluster, so that it is found again. */
export interface Order {
  readonly cluster: string
  readonly machine: string
  readonly region: string
  readonly size: string
  readonly image: string
  readonly userData: string
  /** The ids of the attachments that the machine gets. */
  readonly sshKeys?: readonly string[]
  readonly firewall?: string
  readonly network?: string
}

/** The kinds of objects in an account that can be attached to a new machine. */
export type Attachment = 'ssh key' | 'firewall' | 'network'
export interface Named {
  readonly id: string
  readonly name: string
}

/** A machine that the provider has, and the name of the `machine` resource on its label. */
export interface Instance {
  readonly id: string
  readonly machine: string
  /** Its IP address on the internet; null while it has none yet, and absent if the provider does not tell. */
  readonly address?: string | null | undefined
}

export interface Created extends Instance {
  /** If there is more to say than that the machine was created. */
  readonly reason?: string
  /** Id of the work that the provider goes on with, and that may still fail: see `readAction`. */
  readonly action?: number
}

/** A size of machines that a provider sells. */
export interface Size {
  readonly name: string
  /** Some providers leave out the regions in which it is sold out. */
  readonly regions: readonly string[]
  /** What a machine is billed a month, in cents; null when the provider lists no price there. */
  readonly priceIn: (region: string) => number | null
}

/** Convert to cents, rounding up. Floating-point noise is removed first, because 1.1 * 100 is slightly above 110. */
export const centsOf = (amount: number): number => Math.ceil(Number((amount * 100).toFixed(6)))

/** What the fleet needs from a provider of machines. */
export interface Provider {
  /** Changes with the token and the settings, which may then lead to another project. */
  readonly account?: string
  /** All machines with the label of the cluster. */
  readonly list: (cluster: string) => Promise<readonly Instance[]>
  /** @throws {ProviderError} with `refused` when it has certainly not been created */
  readonly create: (order: Order) => Promise<Created>
  readonly readAction?: (id: number) => Promise<Action>
  /** Delete a machine. It may be gone already. */
  readonly delete: (id: string) => Promise<void>
  /** Absent where machines have no sizes, and cost nothing. */
  readonly sizes?: () => Promise<readonly Size[]>
  readonly hasImage?: (image: string) => Promise<boolean>
  readonly attachments?: (kind: Attachment) => Promise<readonly Named[]>
  /** What happens to a machine without an ssh key, if that is worth a warning. */
  readonly withoutKey?: string
}

export const CLUSTER_LABEL = 'hivemind-cluster'
export const MACHINE_LABEL = 'hivemind-machine'

/** Labels for providers whose tags are single words. Some ignore the case of tags. */
export const tagsOf = ({ cluster, machine }: Pick<Order, 'cluster' | 'machine'>): readonly [string, string] => [
  `${CLUSTER_LABEL}:${cluster}`,
  `${MACHINE_LABEL}:${machine}`
]

/** The machine on the tags, or null if they lack the tag of the cluster. */
export function machineOnTags(tags: readonly string[], cluster: string): string | null {
  const lower = tags.map(tag => tag.toLowerCase())
  if (!lower.includes(`${CLUSTER_LABEL}:${cluster}`.toLowerCase())) return null
  return lower.find(tag => tag.startsWith(`${MACHINE_LABEL}:`))?.slice(MACHINE_LABEL.length + 1) ?? null
}
