/** In a shared network, replicas reserve the names of their application, so that none leads to another one. Pure. */
import { isDeepStrictEqual } from 'node:util'
import type { ReplicaFields } from '@hivemind/contracts'
import type { ServiceVersion } from '../../state/applications.ts'
import type { Replica } from '../../state/snapshot.ts'
import { type Planned, patch } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'

/** A guest's definition has at most 16 KiB. Further names are protected only while their service has a replica. */
const RESERVED_NAMES_MAX = 64

/** @returns undefined unless the replica can meet the services of another application */
export function namesReservedBy({ spec }: ServiceVersion, { target }: RolloutState): readonly string[] | undefined {
  if (spec.runtime?.networkNames === undefined && !spec.networks.some(({ external }) => external)) return undefined
  const aliases = [...target.values()].flatMap(one => one.spec.container.aliases ?? [])
  return [...new Set([...target.keys(), ...aliases])].slice(0, RESERVED_NAMES_MAX)
}

/** Once a release has passed, the replicas that it has left alone learn its names. That restarts none of them. */
export function planReservedNames(replicas: readonly Replica[], rollout: RolloutState): Planned {
  const operations = (rollout.isTrial ? [] : replicas).flatMap(({ row, revision }) => {
    const replica = row.definition['replica'] as ReplicaFields
    const version = replica.reservedNames === undefined ? undefined : rollout.versionOf(revision)
    if (version === undefined || rollout.target.size === 0) return []
    const reservedNames = namesReservedBy(version, rollout)
    return isDeepStrictEqual(new Set(reservedNames), new Set(replica.reservedNames))
      ? []
      : patch(row, { replica: { ...replica, reservedNames } }, 'the services of its application have changed')
  })
  return { operations }
}
