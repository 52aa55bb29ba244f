/** Decides which replicas share disks. One that fills a shared disk affects the others of its group. Pure. */
import { hash } from 'node:crypto'
import { REPLICA_DEFAULTS, type ServiceSpec } from '@hivemind/contracts'
import type { ResourceRow, TokenScope } from '@hivemind/role'
import { isLegacySpec } from '../stored.ts'
import type { Application, NamedSpec } from './applications.ts'
import { TAGS } from './names.ts'

/**
 * The tags that an order gives its application. Tokens with the same patterns get the same one, because they can remove
 * each other's previews anyway, and so that the successor of a token uses its disks.
 */
export const scopeTags = (scope: TokenScope | undefined): ResourceRow['tags'] =>
  scope === undefined ? {} : { [TAGS.scope]: hash('sha256', scope.apps.toSorted().join()).slice(0, 32) }

/**
 * Mark the services of a preview that are about to get the default limit for their disk. A service that has a reserved
 * disk at present keeps it, so that an unchanged file restarts nothing.
 */
export const withSharedDisks = <Wanted extends NamedSpec>(
  wanted: readonly Wanted[],
  present: readonly NamedSpec[]
): Wanted[] =>
  wanted.map(one => {
    const before = present.find(({ name }) => name === one.name)?.spec
    const isReserved = before?.container.diskMiB !== undefined && before.sharesDisk !== true
    return isReserved || one.spec.container.diskMiB !== undefined
      ? one
      : { ...one, spec: { ...one.spec, sharesDisk: true } }
  })

export interface DiskOwner {
  readonly app: Pick<Application['app'], 'preview'>
  readonly row: Pick<ResourceRow, 'tags'>
}

/**
 * The disks of previews with a quota never grow, so no replica can write more than the quota has counted for it. Only
 * the previews of one token share them. A preview whose token is unknown shares with no other.
 *
 * A disk that grows is freed only with its last replica, and on some nodes growth restarts them all. So it is shared
 * only within an application, and only by replicas that are cheap to replace: no jobs, and none that is tied to a node.
 *
 * @returns undefined for a disk of its own
 */
export function diskGroupOf(app: string, spec: ServiceSpec, application: DiskOwner | undefined): string | undefined {
  const {
    container: { diskMiB },
    sharesDisk,
    job,
    volumes,
    runtime
  } = spec
  if (application?.app.preview !== undefined && sharesDisk === true && diskMiB === REPLICA_DEFAULTS.diskMiB)
    return `previews/${application.row.tags[TAGS.scope] ?? `app/${app}`}`
  const isReplaceable = !job && volumes.length === 0 && runtime?.networkOf === undefined
  return isReplaceable && diskMiB === undefined && !isLegacySpec(spec) ? `app/${app}` : undefined
}
