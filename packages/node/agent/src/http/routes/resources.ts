/** Routes of resources: the desired state of everything that the cluster manages by name. */
import { randomBytes } from 'node:crypto'
import { errorOf, type Resource as Shown } from '@hivemind/api'
import { canonical, HivemindError, type NodeId, parseSelector, selects, type Tags } from '@hivemind/base'
import {
  allTokens,
  type Control,
  type Draft,
  type EntryBodies,
  endOfToken,
  nameKey,
  PERSON_KIND,
  type Resource
} from '@hivemind/control'
import { askerOf } from '../authorisation.ts'
import { observationsOf } from '../observations.ts'
import { type Call, type Handler, list, one } from '../service.ts'
import { timeText } from '../../os/time.ts'
import { catchUp, checkOne, draft, findMember, propose, proposeOne, proposeRepeatable } from '../write-commands.ts'

type Writing = 'resource-create' | 'resource-change' | 'resource-remove'
type AnyCall = Pick<Call<Writing>, 'node' | 'deadlineMs' | 'request' | 'stopping' | 'readIndex' | 'caller'>
type Names = Pick<Control, 'resources' | 'keys'>

export const listResources: Handler<'resource-list'> = call => {
  const { kind, selector: text = '', inherited, parent } = call.query
  const selector = parseSelector(text)
  const above = parent === undefined ? undefined : parentId(call, parent)
  const tagsOf = inherited === 'true' ? inheritedTags(call.node.control()) : (one: Resource): Tags => one.tags
  const found = [...call.node.control().resources.values()].filter(one =>
    (kind === undefined || one.kind === kind) && (above === undefined || one.parent === above) &&
    selects(selector, tagsOf(one)))
  return list(call, 'ResourceList', found.map(resourceOf(call)))
}

/** Tags of a resource together with those of its parents; the nearest wins. */
function inheritedTags ({ resources, members }: Pick<Control, 'resources' | 'members'>): (one: Resource) => Tags {
  const known = new Map<string, Tags>()
  const tagsOf = (one: Resource): Tags => {
    const before = known.get(one.id)
    if (before !== undefined) return before
    const above = resources.get(one.parent)
    const parentMember = members.get(one.parent as NodeId)
    const tags = { ...above === undefined ? parentMember?.tags : tagsOf(above), ...one.tags }
    known.set(one.id, tags)
    return tags
  }
  return tagsOf
}

export const showResource: Handler<'resource-show'> = async call => {
  const found = await findResource(call, call.params.name)
  return one(call, 'Resource', { ...resourceOf(call)(found), observed: await observationsOf(call, found) })
}

export const createResource: Handler<'resource-create'> = async call => {
  const {
    id = `R${randomBytes(8).toString('hex')}`,
    kind,
    name,
    definition,
    tags,
    parent,
    keys,
    dryRun,
    reason
  } = call.body
  const fact = { id, kind, name, definition, tags, parent: await findParentId(call, parent), keys }
  const entry = await checkedByRoles(call, kind, draft(call, 'resource-created', fact, { reason }))
  const written =
    dryRun === true
      ? await checkOne(call, entry)
      : await proposeRepeatable(call, entry, 'HIVE_RESOURCE_TAKEN', () => {
          const found = call.node.control().resources.get(id)
          return found?.version === 1 && contentOf(found) === contentOf(entry.body) ? found.createdIndex : null
        })
  await waitForApplied(call, written.index)
  return one(call, 'ResourceCreated', { ...written, resource: { id, kind, name, version: 1 } }, 'linearizable')
}

export type ResourceDraft = Draft & { readonly body: EntryBodies['resource-created' | 'resource-changed'] }

/** The entry with the definition that the roles have accepted. @throws {HivemindError} HIVE_ROLE_DECLINED */
export async function checkedByRoles<Entry extends ResourceDraft> (
  call: Pick<AnyCall, 'node' | 'caller'>, kind: string, entry: Entry
): Promise<Entry> {
  const body: EntryBodies['resource-created' | 'resource-changed'] = entry.body
  const version = 'from' in body ? body.from + 1 : 1
  const definition = await call.node.checkResource({ ...body, kind, version }, askerOf(call).permission === 'admin')
  return { ...entry, body: { ...body, definition } }
}

/** What a command sets of a resource, for comparison. */
const contentOf = (
  { kind, name, definition, tags, parent, keys }:
    Pick<Resource, 'kind' | 'name' | 'definition' | 'tags' | 'parent' | 'keys'>
): string => canonical({ kind, name, definition, tags, parent, keys: keys.toSorted() })

export const changeResource: Handler<'resource-change'> = async call => {
  const { reason, version, parent, dryRun, ...over } = call.body
  return await writeLatest(call, call.params.name, version, async before => {
    const { id, name, definition, tags, keys } = before
    const fact = {
      id, name, definition, tags, keys, from: version ?? before.version,
      parent: parent === undefined ? before.parent : parentId(call, parent),
      ...dropUndefined(over)
    }
    const entry = await checkedByRoles(call, before.kind, draft(call, 'resource-changed', fact, { reason }))
    const written = await (dryRun === true ? checkOne : proposeOne)(call, entry)
    await waitForApplied(call, written.index)
    const resource = { id, kind: before.kind, name: fact.name, version: fact.from + 1 }
    return one(call, 'ResourceChanged', { ...written, resource }, 'linearizable')
  })
}

export const removeResource: Handler<'resource-remove'> = async call => {
  const { version, reason } = call.query
  return await writeLatest(call, call.params.name, version, async ({ id, kind, name, version: now }) => {
    const from = version ?? now
    const written = await proposeOne(call, draft(call, 'resource-removed', { id, from }, { reason }))
    await waitForApplied(call, kind === PERSON_KIND ? await removeTokens(call, name, written.index) : written.index)
    return one(call, 'ResourceRemoved', { ...written, resource: { id, kind, name, version: from } }, 'linearizable')
  })
}

const CONFLICTS_MAX = 5

/**
 * Base a write on the latest version of a resource. Roles write to resources at any time, so the write is repeated
 * when another one gets in between, unless the caller expects a version.
 */
async function writeLatest<Reply> (
  call: AnyCall, name: string, expectedVersion: number | undefined, write: (latest: Resource) => Promise<Reply>
): Promise<Reply> {
  await catchUp(call) // It may have been changed through another agent a moment ago.
  const { id } = requireResource(call, name)
  for (let conflicts = 0; ; conflicts++) {
    try {
      return await write(requireResource(call, id))
    } catch (error) {
      const isConflict = error instanceof HivemindError && error.code === 'HIVE_RESOURCE_CHANGED'
      if (!isConflict || expectedVersion !== undefined || conflicts === CONFLICTS_MAX) throw error
    }
    await catchUp(call)
  }
}

/**
 * Tidy up the tokens of a removed person, who may be the caller. They have ended anyway, so a failure is no error.
 *
 * @returns the index of the last entry
 */
async function removeTokens (call: Call<'resource-remove'>, person: string, removal: number): Promise<number> {
  const control = call.node.control()
  const drafts = allTokens(control).filter(({ definition }) => definition['owner'] === person)
    .map(token => endOfToken(control, token))
    .map(({ type, body }) => draft(call, type, body, { reason: call.query.reason, cause: String(removal) }))
  const results = drafts.length === 0 ? [] : await propose(call, drafts).catch(() => [])
  return Math.max(removal, ...results.map(result => result.type === 'applied' ? result.index : 0))
}

/** Wait until this agent has applied an entry, so that a caller can read its own writes. Gives up after a second. */
export async function waitForApplied ({ node }: Pick<AnyCall, 'node'>, index: number): Promise<void> {
  await node.waitForApplied(index as Parameters<typeof node.waitForApplied>[0], APPLIED_MS_MAX).catch(() => {})
}
const APPLIED_MS_MAX = 1_000

/** Drop undefined fields. */
const dropUndefined = <Fields extends object>(fields: Fields) =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as
    { [Key in keyof Fields]?: Exclude<Fields[Key], undefined> }

/** Find a resource. One that is unknown here may have been created through another agent a moment ago. */
async function findResource (call: AnyCall, name: string): Promise<Resource> {
  const known = lookUp(call.node.control(), name)
  if (known.length === 1 && known[0] !== undefined) return known[0]
  await catchUp(call)
  return requireResource(call, name)
}

/** @throws {HivemindError} HIVE_NOT_FOUND, or HIVE_API_BAD_REQUEST when several have the name */
function requireResource (call: Pick<AnyCall, 'node'>, name: string): Resource {
  const [found, ...others] = lookUp(call.node.control(), name)
  if (found === undefined) {
    throw new HivemindError(
      errorOf('HIVE_NOT_FOUND', `there is no resource "${name}"`, { hint: 'List them: hivemind resource list.' })
    )
  }
  if (others.length === 0) return found
  const which = [found, ...others].map(one => `${one.kind}/${one.name}`).join(', ')
  const message = `"${name}" is ambiguous; use one of ${which.slice(0, 300)}`
  throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', message))
}

/** Find by id, then by KIND/NAME, then by name alone, which several kinds may have. */
function lookUp (control: Names, text: string): readonly Resource[] {
  const byId = control.resources.get(text)
  if (byId !== undefined) return [byId]
  const [kind = '', name] = text.split('/')
  if (name === undefined) return [...control.resources.values()].filter(one => one.name === text)
  const found = resourceNamed(control, kind, name)
  return found === undefined ? [] : [found]
}

/** A resource holds a unique key for its name. */
export const resourceNamed = ({ resources, keys }: Names, kind: string, name: string): Resource | undefined =>
  resources.get(keys.get(nameKey(kind, name))?.resource ?? '')

/** The id of a parent. A member has priority over a resource of the same name. */
function parentId (call: Pick<AnyCall, 'node'>, text: string): string {
  return text === '' ? '' : findMember(call, text)?.id ?? requireResource(call, text).id
}

async function findParentId (call: AnyCall, text: string): Promise<string> {
  if (text === '') return ''
  return findMember(call, text)?.id ?? (await findResource(call, text)).id
}

function resourceOf (call: Pick<AnyCall, 'node'>): (resource: Resource) => Shown {
  const { resources } = call.node.control()
  const memberNames = new Map<string, string>(call.node.view().members.map(({ id, name }) => [id, name]))
  return ({ createdAt, changedAt, definition, tags, keys, claims = [], ...rest }) => {
    const above = resources.get(rest.parent)
    return {
      ...rest, definition: definition as Shown['definition'], tags: { ...tags }, keys: [...keys, ...claims],
      parentName: above === undefined ? memberNames.get(rest.parent) ?? rest.parent : `${above.kind}/${above.name}`,
      createdAt: timeText(createdAt), changedAt: timeText(changedAt)
    }
  }
}
