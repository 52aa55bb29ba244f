/**
 * What the role sees of the cluster: the package that somebody added, and which nodes serve one.
 *
 * Pure.
 */
import {
  type DefinitionOf,
  MACHINE,
  PACKAGE,
  PACKAGE_NAME,
  packageUrls,
  pickFields,
  readFacts,
  readRows,
  SERVED_PACKAGE,
  separatedByNat
} from '@hivemind/contracts'
import { addressesOf, type RoleState } from '@hivemind/role'

export type WantedPackage = DefinitionOf<typeof PACKAGE>

/** A node that serves a package, with the URLs of the package. */
export interface ServingNode {
  readonly node: string
  readonly sha256: string
  readonly urls: readonly string[]
  /** Whether it is behind a router that this node does not share. */
  readonly isBehindNat: boolean
}

export interface PackageView {
  readonly wanted: WantedPackage | null
  /** Whether this node is behind NAT. */
  readonly isBehindNat: boolean
  /** Reachable nodes, without this one. */
  readonly others: readonly ServingNode[]
  /** SHA-256 of the key of each machine that has not joined yet, by its name. */
  readonly bootKeys: Readonly<Record<string, string>>
}

const MACHINE_KEY = pickFields(MACHINE, 'state', 'bootKey')

export function selectView({ self, members, resources, feeds }: RoleState): PackageView {
  const served = readFacts(SERVED_PACKAGE, feeds)
  const own = members.find(({ id }) => id === self.id) ?? {}
  const others = members
    .filter(({ id, reachable }) => reachable && id !== self.id)
    .flatMap(member => {
      const facts = served.get(member.id)?.facts
      if (facts === undefined) return []
      const urls = packageUrls(facts, addressesOf(member))
      return [{ node: member.name, sha256: facts.sha256, urls, isBehindNat: separatedByNat(own, member) }]
    })
  const keys = readRows(MACHINE_KEY, resources).flatMap(({ row, definition: { state, bootKey } }) =>
    bootKey !== undefined && (state === 'requested' || state === 'booting') ? [[row.name, bootKey] as const] : []
  )
  return {
    isBehindNat: separatedByNat({}, own),
    bootKeys: Object.fromEntries(keys.sort()),
    wanted: readRows(PACKAGE, resources).find(({ row }) => row.name === PACKAGE_NAME)?.definition ?? null,
    others: others.toSorted((a, b) => (a.node < b.node ? -1 : 1))
  }
}
