/**
 * What the voters conclude where nobody complains, but nothing shows that it works. See docs/reference/evidence.md.
 * Pure.
 */
import type { NodeId } from '@hivemind/base'
import { SHIPPED_ROLES, type ShippedRole } from '@hivemind/catalogue'
import { type Control, fenceOf, holdersOf, isDraining, isUnreachable } from '@hivemind/control'
import { tellsProgress } from '../../compat.ts'
import { someNames, wantedResources } from '../cluster-findings.ts'
import type { Finding } from '../finding.ts'
import type { MissingEvidence } from './evidence-fact.ts'

/** @returns null if this voter has no facts of the node */
type EvidenceOf = (node: NodeId) => MissingEvidence | null

const UNCONFIRMED = { role: '', type: 'unconfirmed', severity: 'warning' } as const
/** A node that has just joined fetches the log first, and a new voter has to fetch the facts of all. */
const SILENT_MS = 60_000

export const rolesHeldBy = (control: Control, node: NodeId): readonly string[] =>
  [...control.roles.keys()].filter(role => fenceOf(control, role, node) !== null)

export function evidenceFindings (control: Control, evidenceOf: EvidenceOf): readonly Finding[] {
  const starting: Finding[] = []
  const silent: string[] = []
  for (const { id, name } of control.members.values()) {
    if (isUnreachable(control, id) || isDraining(control, id)) continue
    const evidence = evidenceOf(id)
    if (evidence === null && tellsProgress(control, id) && rolesHeldBy(control, id).length > 0) silent.push(name)
    if (evidence !== null && evidence.waitsFor !== '') starting.push(startingNode(name, evidence.waitsFor))
  }
  return [...starting, ...silentNodes(silent), ...SHIPPED_ROLES.flatMap(role => unapplied(control, role, evidenceOf))]
}

const startingNode = (node: string, waitsFor: string): Finding => ({
  ...UNCONFIRMED, object: `node/${node}`, afterMs: 0,
  cause: `the agent of ${node} has started, and not everything works yet: ${waitsFor}`,
  remedy: `This normally ends by itself within seconds. If it lasts, see hivemind node show ${node}`
})

const silentNodes = (nodes: readonly string[]): readonly Finding[] => nodes.length === 0 ? [] : [{
  ...UNCONFIRMED, object: 'cluster', afterMs: SILENT_MS,
  cause: `no report has arrived about the roles on ${someNames(nodes)}`,
  remedy: `Check their agents, and their network to the voters: hivemind member why ${nodes[0]}`
}]

/** Every reachable holder of a role has stopped short of the present version of some resources, such as routes. */
function unapplied (control: Control, { name, monitoring }: ShippedRole, evidenceOf: EvidenceOf): readonly Finding[] {
  const role = control.roles.get(name)
  const served = monitoring?.serves?.find(({ kind }) => role?.watches.resources.includes(kind))
  if (role === undefined || served === undefined) return []
  const indexes = holdersOf(control, role).map(id => evidenceOf(id)?.behind[name] ?? Infinity)
  const newest = Math.max(...indexes)
  if (!Number.isFinite(newest)) return []
  const names = wantedResources(control, served).filter(one => one.changedIndex > newest).map(one => one.name)
  return names.length === 0 ? [] : [{
    ...UNCONFIRMED, object: `role/${name}`, dependsOn: [`role/${name}`],
    cause: `no node with role ${name} has confirmed the present version of ${names.length} ` +
      `${served.noun}${names.length === 1 ? '' : 's'}: ${someNames(names)}`,
    remedy: `Repair the role on one of its nodes: hivemind role show ${name}`
  }]
}
