/**
 * An instance is one address to which nginx sends requests, and a pool is the list of instances behind a target. Pure.
 */
import type { Endpoint } from '@hivemind/system'
import { hostText } from './target.ts'

/** An instance as the balancer uses it. */
export interface Instance {
  /** Address and port: one process has one id, whatever pools it is in. */
  readonly id: string
  /** The address in the syntax of nginx, with brackets around IPv6. */
  readonly address: string
  readonly port: number
  /** Its node, or the name of a server outside the cluster. */
  readonly node: string
  /** The name and tags by which groups select the instance. They are set only if a route to its service has groups. */
  readonly name?: string
  readonly tags?: readonly string[]
  /** The round of tests that the deployer asks for, if the instance is a replica. */
  readonly round?: string
  /** Set for an instance of UDP, which cannot be probed by connecting to it. */
  readonly udp?: true
  /**
   * Set if its node is behind a router that the balancer is not known to share. An `unproven` service or a `tunnelled`
   * guest gets traffic once it has accepted a connection. An `unusable` service cannot be tested: it uses UDP, or the
   * balancer is in another private network, where the same address may belong to another machine.
   */
  readonly nat?: 'unproven' | 'tunnelled' | 'unusable'
}

/** Instances by the name of their pool. */
export type Pools = Readonly<Record<string, readonly Instance[]>>

export function instanceAt(host: string, port: number, node: string): Instance {
  const address = hostText(host)
  return { id: `${address}:${port}`, address, port, node }
}

export const socketAt = (path: string, node: string): Instance => ({
  id: `unix:${path}`,
  address: `unix:${path}`,
  port: 0,
  node
})

export const endpointOf = ({ address, port }: Instance): Endpoint => ({ host: address.replace(/^\[|\]$/g, ''), port })

/** Where a TCP or UDP route connects. That is the ID of the instance, unless `OwnInstances` has redirected it. */
export const streamServerOf = (instance: Instance): string =>
  isSocket(instance) ? instance.address : `${instance.address}:${instance.port}`

/** Whether the instance is a unix socket, which has no port. */
export const isSocket = ({ port }: Instance): boolean => port === 0
