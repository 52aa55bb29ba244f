/** Admission control for each write of a resource: first the caller's rights, then the roles, then its losses. */

import { errorOf } from '@hivemind/api/internal'
import { HivemindError, hostBitsFlaw } from '@hivemind/base'
import { operatorRightsOf } from '@hivemind/catalogue'
import {
  type Control,
  type Draft,
  type EntryBodies,
  PRODUCERS_SINCE,
  type Resource,
  TOKEN_KIND
} from '@hivemind/control'
import { type CheckTerms, shippedOwnerOf } from '../../roles/inspection/shipped-kinds.ts'
import { askerOf, checkDraft } from '../auth/authorisation.ts'
import type { AnyCall } from './call.ts'
import { checkDeployerTokens } from './deployer-tokens.ts'
import { checkResourceLosses, type LossTerms, type ResourceChange } from './loss-checks.ts'
import { checkUpgradeFinished } from './upgrade-gate.ts'
import { checkOne } from './write-commands.ts'

export type ResourceDraft = Draft & { readonly body: EntryBodies['resource-created' | 'resource-changed'] }

/**
 * The roles may refuse a resource or amend its definition.
 *
 * @returns the entry with the accepted definition
 * @throws {HivemindError} HIVE_API_BAD_REQUEST, HIVE_API_FORBIDDEN, HIVE_ROLE_DECLINED, HIVE_ROLE_UNCHECKED,
 * HIVE_UPGRADE_PENDING
 */
export async function admitWrite<Entry extends ResourceDraft>(
  call: AnyCall,
  kind: string,
  entry: Entry
): Promise<Entry> {
  const body: EntryBodies['resource-created' | 'resource-changed'] = entry.body
  const control = call.node.control()
  const terms = termsOf(call, kind)
  const kept = 'from' in body ? control.resources.get(body.id)?.definition : {}
  if (terms.guard !== undefined) {
    // The role may put back fields that the caller has left out. `propose` judges those, in the final entry.
    checkDraft(call.caller, control, { ...entry, body: { ...body, definition: { ...kept, ...body.definition } } })
  }
  if (kind === TOKEN_KIND) checkTokenNetworks(body.definition, kept)
  if (kind === TOKEN_KIND && body.definition['permission'] === 'producer')
    await checkUpgradeFinished(call.node, PRODUCERS_SINCE, 'a producer token can be created')
  const version = 'from' in body ? body.from + 1 : 1
  const definition = await call.node.checkResource({ ...body, kind, version }, terms)
  return { ...entry, body: { ...body, definition } }
}

/** @throws {HivemindError} as `admitWrite` */
export async function admitRemoval(call: AnyCall, resource: Resource, entry: Draft): Promise<Draft> {
  checkDraft(call.caller, call.node.control(), entry)
  const terms = termsOf(call, resource.kind)
  if (terms.guard !== undefined && operatorRightsOf(resource.kind).checksRemoval === true)
    await call.node.checkResource(resource, { ...terms, isRemoval: true })
  return entry
}

/**
 * Refuse admitted entries for the losses that their request does not accept.
 *
 * @throws {HivemindError} as `checkLosses`, or a refusal of the log, which accepting the losses would not help against
 */
export async function checkWriteLosses(call: AnyCall, entries: readonly Draft[], terms: LossTerms): Promise<void> {
  const changes = entries.map(entry => changeBy(call.node.control(), entry))
  try {
    await checkDeployerTokens(call, changes, terms)
    await checkResourceLosses(call, changes, terms)
  } catch (error) {
    // In a batch, each entry has a refusal of its own.
    for (const entry of entries.length === 1 ? entries : []) await checkOne(call, entry)
    throw error
  }
}

function changeBy({ resources }: Pick<Control, 'resources'>, { type, body }: Draft): ResourceChange {
  if (type === 'resource-created')
    return { type: 'resource', before: null, after: { ...(body as EntryBodies[typeof type]), version: 1 } }
  const { from, ...fields } = body as EntryBodies['resource-changed']
  const before = resources.get(fields.id) ?? null
  const after = type === 'resource-removed' || before === null ? null : { ...before, ...fields, version: from + 1 }
  return { type: 'resource', before, after }
}

function checkTokenNetworks(definition: Resource['definition'], stored: Resource['definition'] = {}): void {
  const networksIn = ({ from }: Resource['definition']): string[] => (Array.isArray(from) ? from.map(String) : [])
  const flaw = hostBitsFlaw(networksIn(definition), networksIn(stored))
  if (flaw !== null) throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', `from: ${flaw}`))
}

function termsOf(call: AnyCall, kind: string): CheckTerms {
  const {
    caller: { permission, actor },
    node,
    deadlineMs
  } = call
  // An admin must be able to repair the resource that keeps a role from working.
  const guard = permission === 'admin' ? undefined : shippedOwnerOf(node.control(), kind)
  return { isAdmin: askerOf(call).permission === 'admin', guard, isRemoval: false, actor, deadlineMs }
}
