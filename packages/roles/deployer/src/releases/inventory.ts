/** What orders and the pruner look up in the state of the cluster, from one pass over it. Pure. */
import { GUEST_KINDS } from '@hivemind/contracts'
import type { ResourceRow, RoleState } from '@hivemind/role'
import { type Application, readApplications } from '../applications.ts'

export interface Inventory {
  readonly rows: (kind: string) => readonly ResourceRow[]
  readonly applications: ReadonlyMap<string, Application>
  /** By name. */
  readonly images: ReadonlyMap<string, ResourceRow>
  /** Names of the revisions that have a replica. */
  readonly running: ReadonlySet<string>
  /** Names of the images of all guests, also of those that are no replicas. */
  readonly guestImages: ReadonlySet<unknown>
}

export function inventoryOf ({ resources }: Pick<RoleState, 'resources'>): Inventory {
  const byKind = Map.groupBy(resources, ({ kind }) => kind)
  const rows = (kind: string): readonly ResourceRow[] => byKind.get(kind) ?? []
  const guests = rows(GUEST_KINDS.guest).map(({ definition }) => definition)
  return {
    rows, applications: readApplications(resources),
    images: new Map(rows(GUEST_KINDS.image).map(row => [row.name, row])),
    running: new Set(guests.flatMap(({ replica }) => (replica as { revision?: string } | undefined)?.revision ?? [])),
    guestImages: new Set(guests.map(({ image }) => image))
  }
}
