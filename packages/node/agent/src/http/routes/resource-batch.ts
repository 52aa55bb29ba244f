/**
 * Route that makes many resources what the caller gives, in one request to the leader.
 *
 * Each resource has a log entry and an answer of its own, so one that is refused does not affect the others.
 */
import { randomBytes } from 'node:crypto'
import type { ResourceOutcome } from '@hivemind/api'
import { canonical, type ErrorDetails, HivemindError, type Index } from '@hivemind/base'
import type { Resource } from '@hivemind/control'
import { checkDraft } from '../authorisation.ts'
import { problemOf } from '../../status/problem-details.ts'
import { type Call, type Handler, list } from '../service.ts'
import { catchUp, draft, propose } from '../write-commands.ts'
import { checkedByRoles, type ResourceDraft, resourceNamed, waitForApplied } from './resources.ts'

type BatchCall = Call<'resource-batch'>
type Given = BatchCall['body']['resources'][number]
interface Step { readonly outcome: 'created' | 'changed', readonly draft: ResourceDraft }

/** Resources that the roles check at the same time. A role accepts a limited number of requests. */
const CHECKS_MAX = 32

export const writeResources: Handler<'resource-batch'> = async call => {
  const { resources, dryRun = false } = call.body
  await catchUp(call)
  const { steps, errors } = await checkAll(call)
  const accepted = steps.flatMap((step, at) => step === null || errors[at] !== null ? [] : [{ at, step }])
  if (dryRun) {
    for (const { at, step } of accepted) {
      checkDraft(call.caller, call.node.control(), step.draft)
      errors[at] = call.node.precheck(step.draft)
    }
  } else if (accepted.length > 0) {
    const results = await propose(call, accepted.map(({ step }) => step.draft))
    let last = 0 as Index
    for (const [nth, result] of results.entries()) {
      if (result.type === 'refused') {
        // A voter may do it for a caller with an access token.
        if (call.caller.token !== '' && result.error.code === 'HIVE_WRITE_DENIED') throw new HivemindError(result.error)
        errors[accepted[nth]?.at ?? 0] = result.error
      }
      else if (result.index > last) last = result.index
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

/** The entry that makes a resource what was given; null when it is so already. */
function stepOf (call: BatchCall, { kind, name, definition }: Given, before: Resource | undefined): Step | null {
  const { reason } = call.body
  if (before === undefined) {
    const fact = { id: `R${randomBytes(8).toString('hex')}`, kind, name, definition, tags: {}, parent: '', keys: [] }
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
async function checkAll (call: BatchCall): Promise<{ steps: Array<Step | null>, errors: Array<ErrorDetails | null> }> {
  const { resources } = call.body
  const steps: Array<Step | null> = resources.map(() => null)
  const errors: Array<ErrorDetails | null> = resources.map(() => null)
  const left = resources.entries()
  await Promise.all(Array.from({ length: CHECKS_MAX }, async () => {
    for (const [at, given] of left) {
      try { steps[at] = await checkedStep(call, given) } catch (error) {
        if (!(error instanceof HivemindError)) throw error
        errors[at] = error.details
      }
    }
  }))
  return { steps, errors }
}

async function checkedStep (call: BatchCall, given: Given): Promise<Step | null> {
  const before = resourceNamed(call.node.control(), given.kind, given.name)
  const step = stepOf(call, given, before)
  if (step === null) return null
  const checked = await checkedByRoles(call, given.kind, step.draft)
  // It may have differed only by what its role adds.
  const isSame = before !== undefined && canonical(before.definition) === canonical(checked.body.definition)
  return isSame ? null : { ...step, draft: checked }
}
