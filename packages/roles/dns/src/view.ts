/**
 * What the role reads from the state: nodes with their services and health checks, name servers, and static records.
 *
 * Facts come from other nodes, so they are validated; invalid ones are left out and reported as problems. The SDK reads
 * the services.
 */
import { DNS_RECORD, NAME_SERVERS, type NamedGuest, readDefinition } from '@hivemind/contracts'
import { type FeedRow, ipFamily, type PublishedService, type ResourceRow } from '@hivemind/role'
import * as z from 'zod'

/** Topic on which name servers publish their address. */
export const SERVERS = NAME_SERVERS.name

const address = z.string().refine(text => ipFamily(text) !== 0)
const serverFact = z.object({ host: address, port: z.int().min(1).max(65_535) })

export interface Host {
  readonly id: string
  readonly name: string
  readonly addresses: readonly string[]
  readonly reachable: boolean
  readonly isDraining?: boolean
  /** The address of its router, if it is behind NAT. */
  readonly observedAddress?: string
  /** Version of its services that is known here; null when it published none. */
  readonly seq: { readonly boot: number; readonly seq: number; readonly at: number } | null
  readonly services: readonly PublishedService[]
  /** The guests of the host, if it is a hypervisor. */
  readonly guests?: readonly NamedGuest[]
  /** Address of its name server; null when it has none. */
  readonly server: { readonly host: string; readonly port: number } | null
}
export interface StaticRecord {
  readonly resource: string
  readonly name: string
  readonly type: string
  readonly values: readonly string[]
  readonly ttlSeconds: number | null
}

/** @returns the record, or what is wrong with it */
export function staticRecordOf({ name: resource, definition }: ResourceRow): StaticRecord | string {
  const read = readDefinition(DNS_RECORD, definition)
  return typeof read === 'string'
    ? `${DNS_RECORD.name}/${resource}: ${read}`
    : { ...read, resource, ttlSeconds: read.ttlSeconds ?? null }
}

export const serverOf = ({ facts }: FeedRow): Host['server'] => serverFact.safeParse(facts['server']).data ?? null

export const serialsOf = ({ facts }: FeedRow): readonly number[] =>
  NAME_SERVERS.schema.safeParse(facts).data?.serials ?? []
