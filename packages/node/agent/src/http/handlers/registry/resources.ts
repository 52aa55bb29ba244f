/** The handlers for resources, which hold the desired state of everything that the cluster manages by name. */
import type { Resource as ApiResource, ResourceOutcome, Written } from '@hivemind/api'
import { errorOf, problemOf } from '@hivemind/api/internal'
import {
  canonical,
  type ErrorDetails,
  HivemindError,
  type Index,
  type NodeId,
  parseSelector,
  selects,
  type Tags
} from '@hivemind/base'
import {
  type Control,
  childrenOf,
  newKeysOf,
  PERSON_KIND,
  type Resource,
  resourceNamed,
  resourcesNamed,
  resourcesOfKind,
  tokensEndingWith
} from '@hivemind/control'
import { ROLE_SHARES } from '../../../calls/shares.ts'
import { timeText } from '../../../os/time.ts'
import type { Applied } from '../../../status/local-node.ts'
import { checkDraft, checkOperation } from '../../auth/authorisation.ts'
import { grantsAccess, removeAccess } from '../../call/access-removal.ts'
import { type AnyCall, type Call, type HandlersOf, list, one } from '../../call/call.ts'
import { findMember } from '../../call/lookups.ts'
import { observationsOf } from '../../call/observations.ts'
import { admitRemoval, admitWrite, checkWriteLosses, type ResourceDraft } from '../../call/resource-admission.ts'
import {
  catchUp,
  checkOne,
  draft,
  newResourceId,
  propose,
  proposeOne,
  proposeRepeatable,
  waitForApplied
} from '../../call/write-commands.ts'

/** How often a write is repeated after a version conflict. */
const CONFLICTS_MAX = 5

export const handlers: HandlersOf<'resources'> = {
  'resource-list'(call) {
    const { kind, selector: text = '', inherited, parent } = call.query
    const selector = parseSelector(text)
    const above = parent === undefined ? undefined : parentId(call, parent)
    const control = call.node.control()
    const candidates = candidatesOf(control, kind, above)
    // Resources are replaced and never changed, so these keep the present state while the list is made.
    const ancestors = ancestorsOf(control, candidates)
    const isInherited = inherited === 'true' && selector.length > 0
    const tagsOf = isInherited ? inheritedTags(ancestors, new Map(control.members)) : (one: Resource): Tags => one.tags
    const found = candidates.values().filter(one => selects(selector, tagsOf(one)))
    return list(call, 'ResourceList', found.map(resourceOf(call, ancestors)))
  },

  async 'resource-show'(call) {
    const found = await findResource(call, call.params.name)
    return one(call, 'Resource', {
      ...resourceOf(call, call.node.control().resources)(found),
      observed: await observationsOf(call, found)
    })
  },

  async 'resource-create'(call) {
    const { id = newResourceId(), kind, name, definition, tags, parent, keys, dryRun, accept, reason } = call.body
    if (call.body.id !== undefined) checkOperation(call.caller, call.node.control(), kind, 'choose-id')
    const fact = { id, kind, name, definition, tags, parent: await findParentId(call, parent), keys }
    const entry = await admitWrite(call, kind, draft(call, 'resource-created', fact, { reason }))
    await checkWriteLosses(call, [entry], { accept })
    const written =
      dryRun === true
        ? await tryWrite(call, entry)
        : await proposeRepeatable(call, entry, 'HIVE_RESOURCE_TAKEN', () => {
            const found = call.node.control().resources.get(id)
            return found?.version === 1 && contentOf(found) === contentOf(entry.body) ? found.createdIndex : null
          })
    await waitForApplied(call, written.index)
    return one(call, 'ResourceCreated', { ...written, resource: { id, kind, name, version: 1 } }, 'linearizable')
  },

  async 'resource-change'(call) {
    const { reason, version, parent, dryRun, accept, ...changes } = call.body
    return await writeLatest(call, call.params.name, version, async before => {
      const { id, name, definition, tags, keys } = before
      const fact = {
        id,
        name,
        definition,
        tags,
        keys,
        from: version ?? before.version,
        parent: parent === undefined ? before.parent : parentId(call, parent),
        ...dropUndefined(changes)
      }
      const entry = await admitWrite(call, before.kind, draft(call, 'resource-changed', fact, { reason }))
      await checkWriteLosses(call, [entry], { accept })
      const written = await (dryRun === true ? tryWrite : proposeOne)(call, entry)
      await waitForApplied(call, written.index)
      const resource = { id, kind: before.kind, name: fact.name, version: fact.from + 1 }
      return one(call, 'ResourceChanged', { ...written, resource }, 'linearizable')
    })
  },

  async 'resource-remove'(call) {
    const { version, accept, reason } = call.query
    return await writeLatest(call, call.params.name, version, async before => {
      const { id, kind, name } = before
      const from = version ?? before.version
      const entry = await admitRemoval(call, before, draft(call, 'resource-removed', { id, from }, { reason }))
      // A removal can revoke access, or take away the resource that keeps a role from working.
      await checkWriteLosses(call, [entry], { accept, isRepair: true })
      const isRevocation = grantsAccess(before) && from === before.version
      const written = await (isRevocation ? removeAccess(call, before, { reason }) : proposeOne(call, entry))
      await waitForApplied(call, kind === PERSON_KIND ? await removeTokens(call, before, written.index) : written.index)
      return one(call, 'ResourceRemoved', { ...written, resource: { id, kind, name, version: from } }, 'linearizable')
    })
  },

  /** All entries go to the leader in one request. Each has its own outcome, so a refused one affects no other. */
  async 'resource-batch'(call) {
    const { resources, dryRun = false, accept } = call.body
    const { steps, errors } = await checkAll(call)
    const accepted = steps.flatMap((step, at) => (step === null || errors[at] !== null ? [] : [{ at, step }]))
    const drafts = accepted.map(({ step }) => step.draft)
    await checkWriteLosses(call, drafts, { accept })
    if (dryRun) {
      for (const { at, step } of accepted) {
        checkDraft(call.caller, call.node.control(), step.draft)
        errors[at] = call.node.precheck(step.draft)
      }
    } else if (accepted.length > 0) {
      const results = await propose(call, drafts)
      let last = 0 as Index
      for (const [nth, result] of results.entries()) {
        if (result.type === 'refused') {
          // If the caller has an access token, throwing this error delegates the whole batch to a voter.
          if (call.caller.token !== '' && result.error.code === 'HIVE_WRITE_DENIED')
            throw new HivemindError(result.error)
          errors[accepted[nth]?.at ?? 0] = result.error
        } else if (result.index > last) last = result.index
      }
      await waitForApplied(call, last)
    }
    const items = resources.map(({ kind, name }, at): ResourceOutcome => {
      const error = errors[at] ?? null
      return error === null
        ? { kind, name, outcome: steps[at]?.outcome ?? 'unchanged' }
        : { kind, name, outcome: 'refused', problem: problemOf(error, call.request.id) }
    })
    return list(call, 'ResourceOutcomeList', items)
  }
}

/** A dry run sees one write at a time. With its keys, the caller can find two writes that claim the same one. */
async function tryWrite(call: AnyCall, entry: ResourceDraft): Promise<Written & { claims: string[] }> {
  return { ...(await checkOne(call, entry)), claims: newKeysOf(call.node.control(), entry) }
}

type ResourcesById = ReadonlyMap<string, Resource>

function candidatesOf(control: Applied, kind: string | undefined, parent: string | undefined): readonly Resource[] {
  if (parent !== undefined) return childrenOf(control, parent).filter(one => kind === undefined || one.kind === kind)
  return kind === undefined ? [...control.resources.values()] : resourcesOfKind(control, kind)
}

function ancestorsOf({ resources }: Applied, found: readonly Resource[]): ResourcesById {
  const ancestors = new Map<string, Resource>()
  for (let { parent } of found)
    while (parent !== '' && !ancestors.has(parent)) {
      const above = resources.get(parent)
      if (above === undefined) break
      ancestors.set(parent, above)
      parent = above.parent
    }
  return ancestors
}

/** Tags of a resource together with those of its parents; the nearest wins. */
function inheritedTags(ancestors: ResourcesById, members: Control['members']): (one: Resource) => Tags {
  const known = new Map<string, Tags | undefined>()
  const tagsBelow = (parent: string): Tags | undefined =>
    known.getOrInsertComputed(parent, () => {
      const above = ancestors.get(parent)
      return above === undefined ? members.get(parent as NodeId)?.tags : tagsOf(above)
    })
  const tagsOf = (one: Resource): Tags => (one.parent === '' ? one.tags : { ...tagsBelow(one.parent), ...one.tags })
  return tagsOf
}

/** The fields that a caller sets, as canonical text, by which a repeated request is recognised. */
const contentOf = ({
  kind,
  name,
  definition,
  tags,
  parent,
  keys
}: Pick<Resource, 'kind' | 'name' | 'definition' | 'tags' | 'parent' | 'keys'>): string =>
  canonical({ kind, name, definition, tags, parent, keys: keys.toSorted() })

/**
 * Base a write on the latest version of a resource. Roles write to resources at any time, so the write is repeated
 * when another one gets in between, unless the caller expects a version.
 */
async function writeLatest<Reply>(
  call: AnyCall,
  name: string,
  expectedVersion: number | undefined,
  write: (latest: Resource) => Promise<Reply>
): Promise<Reply> {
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
 * Remove the tokens of a removed person, who may be the caller. The tokens are already invalid, so errors are ignored.
 *
 *
 * @returns the index of the last entry
 */
async function removeTokens(call: Call<'resource-remove'>, person: Resource, removal: number): Promise<number> {
  const options = { reason: call.query.reason, cause: String(removal) }
  const tokens = tokensEndingWith(call.node.control(), person)
  const results = await Promise.allSettled(tokens.map(token => removeAccess(call, token, options)))
  return Math.max(removal, ...results.map(result => (result.status === 'fulfilled' ? result.value.index : 0)))
}

/** Drop undefined fields. */
const dropUndefined = <Fields extends object>(fields: Fields) =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as {
    [Key in keyof Fields]?: Exclude<Fields[Key], undefined>
  }

/** Find a resource. One that is unknown here may have been created through another agent a moment ago. */
async function findResource(call: AnyCall, name: string): Promise<Resource> {
  const known = lookUp(call.node.control(), name)
  if (known.length === 1 && known[0] !== undefined) return known[0]
  await catchUp(call)
  return requireResource(call, name)
}

/** @throws {HivemindError} HIVE_NOT_FOUND, or HIVE_API_BAD_REQUEST when several have the name */
function requireResource(call: Pick<AnyCall, 'node'>, name: string): Resource {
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
function lookUp(control: Applied, text: string): readonly Resource[] {
  const byId = control.resources.get(text)
  if (byId !== undefined) return [byId]
  const [kind = '', name] = text.split('/')
  if (name === undefined) return resourcesNamed(control, text)
  const found = resourceNamed(control, kind, name)
  return found === undefined ? [] : [found]
}

/** The id of a parent. A member has priority over a resource of the same name. */
function parentId(call: Pick<AnyCall, 'node'>, text: string): string {
  return text === '' ? '' : (findMember(call, text)?.id ?? requireResource(call, text).id)
}

async function findParentId(call: AnyCall, text: string): Promise<string> {
  if (text === '') return ''
  return findMember(call, text)?.id ?? (await findResource(call, text)).id
}

function resourceOf(call: Pick<AnyCall, 'node'>, parents: ResourcesById): (resource: Resource) => ApiResource {
  const memberNames = new Map<string, string>(call.node.view().members.map(({ id, name }) => [id, name]))
  return ({ createdAt, changedAt, definition, tags, keys, claims = [], ...rest }) => {
    const above = parents.get(rest.parent)
    return {
      ...rest,
      definition: definition as ApiResource['definition'],
      tags: { ...tags },
      keys: [...keys, ...claims],
      parentName: above === undefined ? (memberNames.get(rest.parent) ?? rest.parent) : `${above.kind}/${above.name}`,
      createdAt: timeText(createdAt),
      changedAt: timeText(changedAt)
    }
  }
}

type BatchCall = Call<'resource-batch'>
type BatchItem = BatchCall['body']['resources'][number]
interface Step {
  readonly outcome: 'created' | 'changed'
  readonly draft: ResourceDraft
}

/** The entry that creates a resource of a batch or changes its definition; null if the definition is unchanged. */
function stepOf(call: BatchCall, { kind, name, definition }: BatchItem, before: Resource | undefined): Step | null {
  const { reason } = call.body
  if (before === undefined) {
    const fact = { id: newResourceId(), kind, name, definition, tags: {}, parent: '', keys: [] }
    return { outcome: 'created', draft: draft(call, 'resource-created', fact, { reason }) }
  }
  if (canonical(before.definition) === canonical(definition)) return null
  const { id, tags, parent, keys, version: from } = before
  return {
    outcome: 'changed',
    draft: draft(call, 'resource-changed', { id, name, definition, tags, parent, keys, from }, { reason })
  }
}

/** Let the roles check what would be written. @returns for each resource a step, an error, or neither */
async function checkAll(call: BatchCall): Promise<{ steps: Array<Step | null>; errors: Array<ErrorDetails | null> }> {
  const { resources } = call.body
  const steps: Array<Step | null> = resources.map(() => null)
  const errors: Array<ErrorDetails | null> = resources.map(() => null)
  const left = resources.entries()
  await Promise.all(
    Array.from({ length: ROLE_SHARES.checks.each }, async () => {
      for (const [at, given] of left) {
        try {
          steps[at] = await checkedStep(call, given)
        } catch (error) {
          // Missing rights, or a role that cannot check, fail the whole batch.
          if (!(error instanceof HivemindError) || error.code !== 'HIVE_ROLE_DECLINED') throw error
          errors[at] = error.details
        }
      }
    })
  )
  return { steps, errors }
}

async function checkedStep(call: BatchCall, given: BatchItem): Promise<Step | null> {
  const before = resourceNamed(call.node.control(), given.kind, given.name)
  const step = stepOf(call, given, before)
  if (step === null) return null
  const checked = await admitWrite(call, given.kind, step.draft)
  // The given definition may have lacked only the fields that its role adds.
  const isSame = before !== undefined && canonical(before.definition) === canonical(checked.body.definition)
  return isSame ? null : { ...step, draft: checked }
}
