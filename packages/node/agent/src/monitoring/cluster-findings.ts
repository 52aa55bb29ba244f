/** What is wrong according to the log: nodes that are down, work that nobody does, updates that stopped. Pure. */
import { LIMITS, type NodeId } from '@hivemind/base'
import { enableCommandOf, type Served, SHIPPED_ROLES, type ShippedRole } from '@hivemind/catalogue'
import {
  type Control, dataOn, holdersOf, isDraining, isShutOut, isUnreachable, mayHold, missingCapabilities, presentSecretKey,
  type Resource, type Role, runsOn
} from '@hivemind/control'
import type { Finding } from './finding.ts'

export const clusterFindings = (control: Control): readonly Finding[] => [
  ...unreachableNodes(control), ...shutOutNodes(control), ...unfinishedRotation(control), ...unsupportedSize(control),
  ...SHIPPED_ROLES.flatMap(role => unserved(control, role)),
  ...[...control.roles.values()].flatMap(role =>
    [...missingHolder(control, role), ...stoppedUpdate(control, role), ...missingProviders(control, role)])
]

const nameOf = ({ members }: Control, id: NodeId): string => members.get(id)?.name ?? id

function unreachableNodes (control: Control): readonly Finding[] {
  const failures = [...control.failures.values()].filter(
    ({ id }) => control.members.has(id) && isUnreachable(control, id) && !isShutOut(control, id)
  )
  return failures.map(({ id, at, stopped }) => {
    const [name, isVoter] = [nameOf(control, id), control.voters.includes(id)]
    const forGood = removalCommand(control, id)
    return {
      role: '', type: 'unreachable', object: `node/${name}`, severity: isVoter ? 'critical' : 'warning', since: at,
      cause: `${isVoter ? 'voter' : 'node'} ${name} ${stopped === true ? 'was stopped' : 'is unreachable'}`,
      remedy: `Start its agent, or see who misses it (hivemind member why ${name}). If it is lost for good: ${forGood}`
    }
  })
}

/** To its roles and guests such a node is as absent as one that is down, so only the cause and the remedy differ. */
function shutOutNodes (control: Control): readonly Finding[] {
  return [...control.members.values()].filter(({ id }) => isShutOut(control, id)).map(({ id, name, shutOutEpoch }) => {
    const isVoter = control.voters.includes(id)
    return {
      role: '', type: 'unreachable', object: `node/${name}`, severity: isVoter ? 'critical' : 'warning', afterMs: 0,
      since: control.epochs.find(({ epoch }) => epoch === shutOutEpoch)?.at,
      cause: `${isVoter ? 'voter' : 'node'} ${name} is shut out, because it was absent when epoch ${shutOutEpoch} began`,
      remedy: `If you trust it: hivemind join-request approve ${name}. Otherwise: ${removalCommand(control, id)}`
    }
  })
}

function removalCommand (control: Control, id: NodeId): string {
  const name = nameOf(control, id)
  const force = [...dataOn(control, id)].length > 0 ? ' --force --reason TEXT' : ''
  return control.voters.includes(id) ? `hivemind cp replace ${name} NEW` : `hivemind node remove ${name}${force}`
}

function unsupportedSize ({ members: { size } }: Control): readonly Finding[] {
  return size <= LIMITS.membersSupported ? [] : [{
    role: '', type: 'cluster-size', object: 'cluster', severity: 'warning', afterMs: 0,
    cause: `the cluster has ${size} members, and is tested with up to ${LIMITS.membersSupported}`,
    remedy: 'Remove members that are gone for good (hivemind node remove NODE), or split the cluster. It works ' +
      `until a voter has ${LIMITS.connectionsMax} connections, up to ${LIMITS.connectionsPerMember} for each member: ` +
      'watch the memory and the processor time of the voters'
  }]
}

function unfinishedRotation (control: Control): readonly Finding[] {
  const present = presentSecretKey(control)
  const { size } = control.secrets
  const old = [...control.secrets.values()].filter(({ key }) => key !== present).length
  return old === 0 ? [] : [{
    role: '', type: 'rotation-unfinished', object: 'secrets', severity: 'warning',
    cause: `a rotation is unfinished: ${old} of ${size} secrets need an older key, and so does a backup`,
    remedy: 'Run hivemind secret rotate. If a key is lost (hivemind secret list), first enter it ' +
      '(hivemind secret unlock), or set those secrets again'
  }]
}

const NAMES_SHOWN = 3

export const someNames = (names: readonly string[]): string =>
  `${names.toSorted().slice(0, NAMES_SHOWN).join(', ')}${names.length > NAMES_SHOWN ? ' and others' : ''}`

/** A role whose tags no node has waits for one, such as a machine of a pool: that alone is no problem. */
function missingHolder (control: Control, role: Role): readonly Finding[] {
  if (holdersOf(control, role).length > 0) return []
  const matching = [...control.members.keys()].filter(id => runsOn(control, role, id))
  const isOrphan = matching.length === 0 && role.selector === undefined
  if (matching.length === 0 && !isOrphan) return []
  const obstacleOf = (id: NodeId): string => isUnreachable(control, id) ? 'is unreachable'
    : isDraining(control, id) ? 'is draining'
      : mayHold(control, role, id) ? 'has not got it yet' : 'is no voter, which this role needs'
  const reasons = matching.slice(0, NAMES_SHOWN).map(id => `${nameOf(control, id)} ${obstacleOf(id)}`)
  const more = matching.length > NAMES_SHOWN ? `, and ${matching.length - NAMES_SHOWN} more cannot take it` : ''
  const away = matching.filter(id => isUnreachable(control, id) || isDraining(control, id))
    .sort((one, other) => Number(isDraining(control, one)) - Number(isDraining(control, other)))
  return [{
    role: '', type: 'no-holder', object: `role/${role.id}`, severity: 'critical',
    dependsOn: away.slice(0, NAMES_SHOWN).map(id => `node/${nameOf(control, id)}`),
    cause: `no node holds role ${role.id}: ${isOrphan ? 'the nodes that were chosen for it are gone' : reasons.join(', ')}${more}`,
    remedy: `${isOrphan ? 'Give' : 'Bring one of these nodes back, or give'} it to another node: hivemind node add NODE --role ${role.id}`
  }]
}

/** Resources need a shipped role that is disabled, or whose tags no node has. Other reasons give `no-holder`. */
function unserved (control: Control, { name, monitoring: { serves = [] } = {} }: ShippedRole): readonly Finding[] {
  const role = control.roles.get(name)
  if (role !== undefined && [...holdersOf(control, role), ...missingHolder(control, role)].length > 0) return []
  const wanted = serves.map(one => ({ ...one, names: wantedResources(control, one).map(({ name }) => name) }))
    .find(({ names }) => names.length > 0)
  if (wanted === undefined) return []
  const { noun, names, names: { length: count }, list, problem } = wanted
  const [why, repair] = role === undefined
    ? [`role ${name} is disabled`, `Enable it, with the nodes and settings that it had: ${enableCommandOf(name)}`]
    : [`no node has the tags of role ${name}`, `Give it to a node: hivemind node add NODE --role ${name}`]
  const cause = `${why}, so nobody serves ${count} ${noun}${count === 1 ? '' : 's'}`
  if (problem !== undefined) {
    const remedy = role === undefined ? problem.remedy : repair
    return [{ ...problem, role: '', object: `role/${name}`, cause: `${cause}: ${someNames(names)}`, remedy }]
  }
  return [{
    role: '', type: 'unserved', object: `role/${name}`, severity: 'critical', cause,
    // The commands that list and remove them need the role too.
    remedy: `${repair}. To do without it, then remove the ${noun}s (hivemind ${list}) before you disable it`,
    dependsOn: SHIPPED_ROLES.filter(({ companion }) => companion === name).map(main => `role/${main.name}`)
  }]
}

/** A team may have a kind of the same name, which no shipped role has defined and none needs to serve. */
export function wantedResources ({ kinds, resources }: Control, { kind, where = {}, having }: Served): Resource[] {
  if (!SHIPPED_ROLES.some(({ name }) => name === kinds.get(kind)?.role)) return []
  const conditions = Object.entries(where)
  return [...resources.values()]
    .filter(one => one.kind === kind && conditions.every(([field, value]) => one.definition[field] === value))
    .filter(({ definition }) => having === undefined || definition[having] !== undefined)
}

function stoppedUpdate (control: Control, { id, update }: Role): readonly Finding[] {
  if (update?.failed == null) return []
  const { member, problem } = update.failed
  return [{
    role: '', type: 'update-stopped', object: `role/${id}`, severity: 'warning', afterMs: 0,
    cause: `the update of role ${id} to ${update.to.version} has stopped on ${nameOf(control, member)}: ${problem}`,
    remedy: `If the node was at fault, try the same version again: hivemind role update ${id} --resume. To correct the ` +
      `code or the settings, go back (hivemind role update ${id} --abort), and then update again`
  }]
}

function missingProviders (control: Control, role: Role): readonly Finding[] {
  const missing = role.requires.length === 0 ? [] : missingCapabilities(control, role)
  return missing.length === 0 ? [] : [{
    role: '', type: 'capability-missing', object: `role/${role.id}`, severity: 'warning',
    dependsOn: [...control.roles.values()].filter(({ performs }) => performs.some(one => missing.includes(one)))
      .map(({ id }) => `role/${id}`),
    cause: `role ${role.id} requires ${missing.join(', ')}, which no node provides`,
    remedy: 'Enable a role with that capability, or start the nodes that hold one: hivemind role list'
  }]
}
