/**
 * What the voters conclude where nobody complains, but nothing shows that it works. See docs/reference/evidence.md.
 * Pure.
 */
import type { NodeId } from '@hivemind/base'
import { SHIPPED_ROLES, type ShippedRole } from '@hivemind/catalogue'
import { type Control, fenceOf, holdersOf, isDraining, isUnreachable } from '@hivemind/control'
import { wantedResources } from '../cluster-findings.ts'
import type { Finding } from '../finding.ts'
import { finding } from '../problem-types/index.ts'
import type { MissingEvidence } from './evidence-fact.ts'

/** @returns null if this voter has no facts of the node */
type EvidenceOf = (node: NodeId) => MissingEvidence | null

/** A node that has just joined fetches the log first, and a new voter has to fetch the facts of all. */
const SILENT_MS = 60_000

export const rolesHeldBy = (control: Control, node: NodeId): readonly string[] =>
  [...control.roles.keys()].filter(role => fenceOf(control, role, node) !== null)

export function evidenceFindings(control: Control, evidenceOf: EvidenceOf): readonly Finding[] {
  const ofNodes: Finding[] = []
  const silent: string[] = []
  for (const { id, name } of control.members.values()) {
    if (isUnreachable(control, id) || isDraining(control, id)) continue
    const evidence = evidenceOf(id)
    if (evidence === null && rolesHeldBy(control, id).length > 0) silent.push(name)
    if (evidence !== null && evidence.waitsFor !== '') ofNodes.push(startingNode(name, evidence.waitsFor))
    if (evidence?.isUnreadable) ofNodes.push(unreadableNode(name))
  }
  return [...ofNodes, ...silentNodes(silent), ...SHIPPED_ROLES.flatMap(role => unapplied(control, role, evidenceOf))]
}

const startingNode = (node: string, waitsFor: string): Finding =>
  finding('unconfirmed', `node/${node}`, { node, waitsFor }, { afterMs: 0 })

const unreadableNode = (node: string): Finding =>
  finding('problems-unknown', `node/${node}`, { node, why: 'its evidence cannot be read' }, { afterMs: 0 })

const silentNodes = (silent: readonly string[]): readonly Finding[] =>
  silent.length === 0 ? [] : [finding('unconfirmed', 'cluster', { silent }, { afterMs: SILENT_MS })]

/** Every reachable holder of a role has stopped short of the present version of some resources, such as routes. */
function unapplied(control: Control, { name, monitoring }: ShippedRole, evidenceOf: EvidenceOf): readonly Finding[] {
  const role = control.roles.get(name)
  const served = monitoring?.serves?.find(
    ({ kind, upkeep }) => upkeep === undefined && role?.watches.resources.includes(kind)
  )
  if (role === undefined || served === undefined) return []
  const indexes = holdersOf(control, role).map(id => evidenceOf(id)?.behind[name] ?? Infinity)
  const newest = Math.max(...indexes)
  if (!Number.isFinite(newest)) return []
  const names = wantedResources(control, served)
    .filter(one => one.changedIndex > newest)
    .map(one => one.name)
  if (names.length === 0) return []
  const object = `role/${name}` as const
  return [finding('unconfirmed', object, { role: name, noun: served.noun, names }, { dependsOn: [object] })]
}
