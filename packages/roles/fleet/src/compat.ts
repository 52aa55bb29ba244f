/**
 * What the role needs only while a cluster is being upgraded from release 0.1.1, whose schemas of `pool` and `machine`
 * lack the fields for port checks and boot reports.
 */

/** Until an upgrade is finished, the log refuses new fields. */
const UNKNOWN_FIELD = ['HIVE_UPGRADE_PENDING', 'HIVE_RESOURCE_DEFINITION']

/** Write something with fields that are new in this release, or without them if the log does not know them yet. */
export async function withNewFields<Fields extends object, Written> (
  fields: Fields, write: (fields: Partial<Fields>) => Promise<Written>
): Promise<Written> {
  try {
    return await write(fields)
  } catch (error) {
    if (!UNKNOWN_FIELD.includes((error as { readonly code?: string }).code ?? '')) throw error
    return await write({})
  }
}
