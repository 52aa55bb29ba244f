/**
 * Where the code of a role is, and which earlier version a rollback can return to.
 *
 * Pure. Code in an archive is the same on every node, and is kept while the state names it. Code at a path is whatever
 * its author has left there, so a rollback never returns to a path by itself.
 */
import type { RoleSource } from '../entries/envelope.ts'
import * as shape from '../entries/shape.ts'
import { type Check, either, exactly, oneOf, shaped } from '../entries/shape.ts'
import { SHIPPED_PACKAGES } from '../generated/shipped-protections.ts'
import type { Control, PreviousVersion, Role } from '../state.ts'

const PATH = shape.bounded(1_024)
export const source: Check = either(
  shaped({ type: oneOf('path', 'package'), at: PATH }, 'a path or package'),
  shaped({ type: exactly('archive'), at: shape.sha256, packedFrom: either(exactly(undefined), PATH) }, 'an archive')
)

/** Whether a role runs code that comes with hivemind. Its name does not tell, since a team may have used it. */
export const isShippedRole = (role: Role | undefined): boolean =>
  role?.source.type === 'package' && SHIPPED_PACKAGES.includes(role.source.at)

/** Copy a source without unknown fields. */
export const copySource = ({ type, at, packedFrom }: RoleSource): RoleSource =>
  type === 'archive' && packedFrom !== undefined ? { type, at, packedFrom } : { type, at }

/** The `previous` of a role whose code comes from `next` from now on. */
export function previousVersion(before: Role | undefined, next: RoleSource): { readonly previous?: PreviousVersion } {
  if (before === undefined) return {}
  const {
    version,
    config,
    source: { type, at },
    previous
  } = before
  if (type === next.type && at === next.at) return previous === undefined ? {} : { previous }
  return type === 'archive' ? { previous: { version, config, source: copySource(before.source) } } : {}
}

/** Archives that a role needs: for its version, for a running update, and for a rollback. */
export const archivesOf = ({ source: present, update, previous }: Role): readonly string[] =>
  [present, update?.to.source, previous?.source].flatMap(one => (one?.type === 'archive' ? [one.at] : []))

/** All archives that enabled roles need. */
export const neededArchives = ({ roles }: Pick<Control, 'roles'>): ReadonlySet<string> =>
  new Set([...roles.values()].flatMap(archivesOf))
