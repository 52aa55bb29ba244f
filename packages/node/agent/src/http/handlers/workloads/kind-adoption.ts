/**
 * Lets a role take over a kind that an operator has defined. One entry removes the operator's schema, and the entry
 * that enables the role defines the new one. Every release understands both entries.
 *
 * `role enable --dry-run` tells whether the resources fit. If a takeover is interrupted, repeating the command
 * completes it. An aborted update restores the old schema only if the resources that were written since match it.
 *
 * A role also takes over the kinds of its own earlier versions, with the fields that it has dropped since.
 */
import { HivemindError } from '@hivemind/base'
import { shippedRoleAt } from '@hivemind/catalogue'
import {
  adoptedKind,
  type Control,
  type EntryBodies,
  isSameSchema,
  type Kind,
  type Role,
  type RoleSpec,
  type Schema,
  withDroppedFields
} from '@hivemind/control'
import type { Call } from '../../call/call.ts'
import { draft, proposeOne } from '../../call/write-commands.ts'

type EnableCall = Call<'role-enable'> | Call<'role-update'>
type RoleEntry = Pick<EntryBodies['role-enabled'], 'role' | 'kinds'>

type Sourced = Pick<RoleSpec, 'kinds'> & Pick<Role, 'source'>

/** Shipped roles have exactly the schemas of their release, by which `upgrade finish` tells that they are current. */
function withFieldsOf<Spec extends Sourced>(spec: Spec, presentOf: (kind: string) => Schema | undefined): Spec {
  if (spec.kinds === undefined || shippedRoleAt(spec.source) !== undefined) return spec
  return { ...spec, kinds: withDroppedFields(spec.kinds, presentOf) }
}

/**
 * The entry of a role, with the fields that its kinds have now and its code does not declare. It shares the kind of
 * another role if these fields are the only difference.
 */
export const withKeptFields = <Body extends Sourced & RoleEntry>({ kinds }: Pick<Control, 'kinds'>, fact: Body): Body =>
  withFieldsOf(fact, name => {
    const kind = kinds.get(name)
    if (kind?.role === undefined) return undefined
    const merged = withDroppedFields(fact.kinds?.filter(one => one.kind === name) ?? [], () => kind.schema)
    return kind.role === fact.role || merged.some(({ schema }) => isSameSchema(kind, schema)) ? kind.schema : undefined
  })

/** The manifest of a role's code, with the fields that were kept when the role was enabled, to compare the two. */
export const asEnabled = (found: RoleSpec, { source, kinds = [] }: Role): RoleSpec =>
  withFieldsOf({ ...found, source }, name => kinds.find(({ kind }) => kind === name)?.schema as Schema | undefined)

/**
 * The operator's kinds that the role would take over.
 *
 * @throws {HivemindError} if the role cannot take over one of them; the error says what to change
 */
export function kindsToAdopt({ node }: EnableCall, { role, kinds = [] }: RoleEntry): readonly Kind[] {
  return kinds.flatMap(one => {
    const found = adoptedKind(node.control(), role, one)
    if (found === null) return []
    if ('code' in found) throw new HivemindError(found)
    return [found]
  })
}

/** The entry without the adopted kinds. A dry run checks this entry, because it has not removed the old schemas. */
export const withoutKinds = <Body extends RoleEntry>(fact: Body, adopted: readonly Kind[]): Body =>
  adopted.length === 0
    ? fact
    : { ...fact, kinds: fact.kinds?.filter(({ kind }) => !adopted.some(({ id }) => id === kind)) }

/**
 * Remove the schemas, and let the role define its own. If this agent dies in between, the kinds have no schema, their
 * resources are as before, and the same command does the rest.
 */
export async function adoptKinds<Written>(
  call: EnableCall,
  kinds: readonly Kind[],
  enable: () => Promise<Written>
): Promise<Written> {
  const reason = 'the kind is now defined by a role'
  for (const { id: kind, revision: from } of kinds)
    await proposeOne(call, draft(call, 'kind-removed', { kind, from }, { reason }))
  try {
    return await enable()
  } catch (error) {
    if (!(error instanceof HivemindError) || error.details.changed !== 'no') throw error
    for (const { id: kind, schema } of kinds) {
      const body = { kind, schema: schema as never, from: 0 }
      await proposeOne(call, draft(call, 'kind-defined', body, { reason: 'the role was refused' })).catch(() => {})
    }
    throw error
  }
}
