/** What is wrong in the cluster: nodes that are down, broken links, work that nobody does, stopped updates. Pure. */
import { isOlder, LIMITS, type NodeId, OLDEST_NEIGHBOUR } from '@hivemind/base'
import { OUTAGES, type Served, SHIPPED_ROLES, type ShippedRole } from '@hivemind/catalogue'
import {
  awaitedRoles,
  type Control,
  dataOn,
  holdersOf,
  isDraining,
  isOnHold,
  isShutOut,
  isUnreachable,
  missingCapabilities,
  PROCESS,
  presentSecretKey,
  processOf,
  type Resource,
  type Role,
  resourcesOfKind,
  runsOn,
  TEARDOWN_KIND,
  type UnfinishedTeardown,
  workingHolders,
  worksOn
} from '@hivemind/control'
import { type BrokenLink, obstacleToHolding } from '@hivemind/kernel'
import { secretsIn } from '../admission/revealed-secrets.ts'
import { consumersOf, versionsOf } from '../events/type-users.ts'
import { heldWork, namesOfHeld } from '../recovery/held-work.ts'
import type { Finding } from './finding.ts'
import { NAMES_SHOWN, someNames } from './problem-types/cluster.ts'
import { finding } from './problem-types/index.ts'
import { servingStep } from './problem-types/roles.ts'

const TOKENS_WARNING_SHARE = 0.8

/**
 * @param cutOff - the members whose link to the leader is broken
 * @param lastWords - why the agents of members have ended, as far as they could tell
 * @param links - all broken links
 */
export const clusterFindings = (
  control: Control,
  cutOff: readonly NodeId[] = [],
  lastWords: ReadonlyMap<NodeId, string> = new Map(),
  links: readonly BrokenLink[] = []
): readonly Finding[] => [
  ...unreachableNodes(control, lastWords),
  ...shutOutNodes(control),
  ...nodesOutOfService(control),
  ...unfinishedTeardowns(control),
  ...unfinishedRotation(control),
  ...(isOnHold(control) ? [finding('work-on-hold', 'cluster', namesOfHeld(heldWork(control)))] : []),
  ...unsupportedSize(control),
  ...SHIPPED_ROLES.filter(({ name }) => isAbsent(control, name)).flatMap(role => [
    ...unserved(control, role),
    ...unusedSecrets(control, role)
  ]),
  ...unattendedKinds(control),
  ...SHIPPED_ROLES.flatMap(role => eventsOff(control, role)),
  ...manyJoinTokens(control),
  ...revealedSecrets(control),
  ...[...control.roles.values()].flatMap(role => [
    ...missingHolder(control, role, cutOff, links),
    ...stoppedUpdate(control, role),
    ...missingProviders(control, role)
  ])
]

/** One problem for each role, because the role must change to read a secret. */
function revealedSecrets(control: Control): readonly Finding[] {
  const placesIn = (role: string, fields: object, place: (path: string) => string) =>
    secretsIn(control, fields).map(path => ({ role, place: place(path) }))
  const processes = [...resourcesOfKind(control, PROCESS)].flatMap(resource => processOf(resource) ?? [])
  const found = [
    ...[...control.roles.values()].flatMap(({ id, config, processes: templates = [] }) => [
      ...placesIn(id, config, path => `the setting ${path}`),
      ...templates.flatMap(template => placesIn(id, template, path => `${path} of the template ${template.name}`))
    ]),
    ...[...control.jobs.values()].flatMap(({ id, task }) =>
      placesIn(task.role, task.input, path => `${path} of the cron job ${id}`)
    ),
    ...processes.flatMap(({ resource, definition }) =>
      placesIn(definition.role, definition.settings, path => `${path} of the process ${resource.name}`)
    )
  ]
  return [...Map.groupBy(found, ({ role }) => role)].map(([role, all]) =>
    finding('role-reveals-secret', `role/${role}`, { role, places: all.map(({ place }) => place) })
  )
}

const nameOf = ({ members }: Control, id: NodeId): string => members.get(id)?.name ?? id

function unreachableNodes(control: Control, lastWords: ReadonlyMap<NodeId, string>): readonly Finding[] {
  const failures = [...control.failures.values()].filter(
    ({ id }) => control.members.has(id) && isUnreachable(control, id) && !isShutOut(control, id)
  )
  return failures.map(({ id, at, stopped }) => {
    const absent = { ...absentNode(control, id), wasStopped: stopped, lastWords: lastWords.get(id) }
    return finding('unreachable', `node/${absent.node}`, absent, { since: at })
  })
}

/** To its roles and guests such a node is as absent as one that is down, so only the cause and the remedy differ. */
function shutOutNodes(control: Control): readonly Finding[] {
  return [...control.members.values()]
    .filter(({ id }) => isShutOut(control, id))
    .map(({ id, name, shutOutEpoch }) => {
      const since = control.epochs.find(({ epoch }) => epoch === shutOutEpoch)?.at
      return finding('unreachable', `node/${name}`, { ...absentNode(control, id), shutOutEpoch }, { since, afterMs: 0 })
    })
}

/** An unreachable node has a problem of its own. */
function nodesOutOfService(control: Control): readonly Finding[] {
  return [...control.members.values()].flatMap(member => {
    const { id, name: node, setup, departure } = member
    if ((setup ?? departure) === undefined || isUnreachable(control, id)) return []
    if (departure === undefined) {
      const roles = awaitedRoles(control, member)
      return finding(
        'node-preparing',
        `node/${node}`,
        { node, roles },
        { dependsOn: roles.map(role => `role/${role}`) }
      )
    }
    const { failed = [] } = departure.report ?? {}
    const leaving = { node, failed, isVoter: control.voters.includes(id) }
    return finding('node-leaving', `node/${node}`, leaving, { afterMs: failed.length > 0 ? 0 : undefined })
  })
}

/** An admin may have written such a resource by hand. */
function unfinishedTeardowns(control: Control): readonly Finding[] {
  const texts = (value: unknown): readonly string[] => (Array.isArray(value) ? value.map(String) : [])
  return resourcesOfKind(control, TEARDOWN_KIND).map(({ name, definition, createdAt }) => {
    const { name: node, roles, addresses } = definition as Partial<Record<keyof UnfinishedTeardown, unknown>>
    const record = `${TEARDOWN_KIND}/${name}` as const
    const left = { record, node: String(node), roles: texts(roles), addresses: texts(addresses) }
    return finding('not-torn-down', record, left, { since: createdAt })
  })
}

const absentNode = (control: Control, id: NodeId) => ({
  node: nameOf(control, id),
  isVoter: control.voters.includes(id),
  hasData: [...dataOn(control, id)].length > 0
})

/** There is one finding for each voter, because its firewall can break hundreds of links at once. */
export function linkFindings(control: Control, links: readonly BrokenLink[]): readonly Finding[] {
  return [...Map.groupBy(links, ({ voter }) => voter)].map(([id, own]) => {
    const voter = nameOf(control, id)
    const others = own.map(({ member }) => nameOf(control, member))
    const addresses = control.members.get(id)?.addresses ?? []
    return finding('link-broken', `node/${voter}`, { voter, addresses, others })
  })
}

/** The recorded version of an absent node says nothing, because it may have been upgraded meanwhile. */
export const releaseFindings = (control: Control): readonly Finding[] =>
  [...control.members.values()].flatMap(({ id, name: node, version }) => {
    if (isUnreachable(control, id) || isShutOut(control, id)) return []
    if (isOlder(version, OLDEST_NEIGHBOUR)) return finding('node-too-old', `node/${node}`, { node, version })
    // Every member ran a release when the log began to need it, so this node went back.
    const needed = [...control.releases.keys()].findLast(since => isOlder(version, since))
    return needed === undefined
      ? []
      : finding('node-too-old', `node/${node}`, { node, version, needed }, { afterMs: 0 })
  })

export const spaceFindings = (voters: readonly string[]): readonly Finding[] =>
  voters.length === 0 ? [] : [finding('events-refused', 'cluster', { voters })]

function unsupportedSize({ members: { size } }: Control): readonly Finding[] {
  return size <= LIMITS.membersSupported ? [] : [finding('cluster-size', 'cluster', { size })]
}

/** A pool spends a token on each machine, and only a new epoch removes them. */
function manyJoinTokens({ tokens: { size } }: Control): readonly Finding[] {
  return size < LIMITS.tokensMax * TOKENS_WARNING_SHARE ? [] : [finding('many-join-tokens', 'cluster', { size })]
}

function unfinishedRotation(control: Control): readonly Finding[] {
  const present = presentSecretKey(control)
  const { size } = control.secrets
  const old = [...control.secrets.values()].filter(({ key }) => key !== present).length
  return old === 0 ? [] : [finding('rotation-unfinished', 'secrets', { old, size })]
}

/** A role whose tags no serving node has waits for one, such as a machine of a pool: that alone is no problem. */
function missingHolder(
  control: Control,
  role: Role,
  cutOff: readonly NodeId[] = [],
  links: readonly BrokenLink[] = []
): readonly Finding[] {
  if (workingHolders(control, role, cutOff).length > 0) return []
  const matching = [...control.members.keys()].filter(id => runsOn(control, role, id))
  if (role.selector !== undefined && !matching.some(id => worksOn(control, role, id))) return []
  const obstacleOf = (id: NodeId): string => obstacleToHolding(control, role, id, cutOff) ?? 'has not received it yet'
  const obstacles = matching.slice(0, NAMES_SHOWN).map(id => `${nameOf(control, id)} ${obstacleOf(id)}`)
  const others = matching.length - obstacles.length
  const away = matching
    .filter(id => isUnreachable(control, id) || isDraining(control, id))
    .sort((one, other) => Number(isDraining(control, one)) - Number(isDraining(control, other)))
  const isCutOff = (id: NodeId): boolean => cutOff.includes(id) && matching.includes(id)
  const linkEnds = links.filter(({ voter, member }) => isCutOff(voter) || isCutOff(member)).map(({ voter }) => voter)
  const dependsOn = [...new Set([...away, ...linkEnds])].slice(0, NAMES_SHOWN).map(id => `node/${nameOf(control, id)}`)
  return [finding('no-holder', `role/${role.id}`, { role: role.id, obstacles, others }, { dependsOn })]
}

/** Whether a role is disabled, or no node has its tags. Other reasons give `no-holder`. */
function isAbsent(control: Control, name: string): boolean {
  const role = control.roles.get(name)
  return role === undefined || [...holdersOf(control, role), ...missingHolder(control, role)].length === 0
}

/** Secrets show that somebody counts on an absent role. */
function unusedSecrets(control: Control, { name, secrets: declared }: ShippedRole): readonly Finding[] {
  const use = OUTAGES[name]?.secrets
  const secrets = declared.filter(one => control.secrets.has(one))
  if (use === undefined || secrets.length === 0) return []
  return [
    finding('unattended', `role/${name}`, {
      role: name,
      isDisabled: !control.roles.has(name),
      ...use,
      count: secrets.length,
      list: 'secret list',
      secrets
    })
  ]
}

/** Resources need an absent role. */
function unserved(control: Control, { name, monitoring: { serves = [] } = {} }: ShippedRole): readonly Finding[] {
  const role = control.roles.get(name)
  const wanted = serves
    .map(one => ({ ...one, names: wantedResources(control, one).map(({ name }) => name) }))
    .find(({ names }) => names.length > 0)
  if (wanted === undefined) return []
  const {
    noun,
    names,
    names: { length: count },
    list,
    upkeep,
    problem
  } = wanted
  const needed = { role: name, isDisabled: role === undefined, verb: upkeep ?? 'serves', count, noun, list }
  const dependsOn = SHIPPED_ROLES.filter(({ companion }) => companion === name).map(main => `role/${main.name}`)
  const general = finding(upkeep === undefined ? 'unserved' : 'unattended', `role/${name}`, needed, { dependsOn })
  if (problem === undefined) return [general]
  // The role's own remedy says how to enable it, which does not help a role that only lacks a node.
  const serve = servingStep(needed)
  // A disabled role does not come back by itself, so there is nothing to wait for.
  const terms = role === undefined ? { afterMs: 0 } : { remedy: serve.text, steps: [serve] }
  return [{ cause: `${general.cause}: ${someNames(names)}`, ...problem, ...terms, role: '', object: general.object }]
}

/** A role consumes the events that a shipped role appends only if a setting asks for them. */
function eventsOff(control: Control, { name, optionalEvents }: ShippedRole): readonly Finding[] {
  if (optionalEvents === undefined) return []
  const role = control.roles.get(name)
  const { types, setting, example } = optionalEvents
  const read = types.filter(type => consumersOf(control, type).length > 0)
  if (read.length === 0 || versionsOf(role).some(({ config }) => config[setting] !== undefined)) return []
  const consumers = [...new Set(read.flatMap(type => consumersOf(control, type)))]
  const off = { type: read.join(' or '), setting, example, role: name, isDisabled: role === undefined, consumers }
  return [finding('events-off', `role/${name}`, off)]
}

const isShipped = (role: string): boolean => SHIPPED_ROLES.some(({ name }) => name === role)

const isWatchedByTeam = ({ roles }: Control, kind: string): boolean =>
  [...roles.values()].some(({ id, watches }) => watches.resources.includes(kind) && !isShipped(id))

/** A team's disabled role has left resources of a kind that it defined, and no other role has taken them over. */
function unattendedKinds(control: Control): readonly Finding[] {
  const left = [...control.kinds.values()].filter(
    ({ id, role = '' }) => role !== '' && !control.roles.has(role) && !isShipped(role) && !isWatchedByTeam(control, id)
  )
  return left.flatMap(({ id, role = '' }) => {
    const count = control.idsByKind.get(id)?.size ?? 0
    return count === 0
      ? []
      : finding('unattended', `role/${role}`, {
          role,
          isDisabled: true,
          verb: 'manages',
          count,
          noun: `${id} resource`,
          list: `resource list --kind ${id}`
        })
  })
}

/** A team may have a kind of the same name. Without a schema, only the roles that watch a kind tell whose it is. */
function isShippedKind(control: Control, kind: string): boolean {
  const defined = control.kinds.get(kind)
  if (defined !== undefined) return isShipped(defined.role ?? '')
  return !SHIPPED_ROLES.some(({ kinds }) => kinds.some(({ name }) => name === kind)) && !isWatchedByTeam(control, kind)
}

export function wantedResources(control: Control, { kind, where = {}, having }: Served): Resource[] {
  if (!isShippedKind(control, kind)) return []
  const conditions = Object.entries(where)
  return resourcesOfKind(control, kind)
    .filter(one => conditions.every(([field, value]) => one.definition[field] === value))
    .filter(({ definition }) => having === undefined || definition[having] !== undefined)
}

function stoppedUpdate(control: Control, { id, update }: Role): readonly Finding[] {
  if (update?.failed == null) return []
  const { member, problem } = update.failed
  const node = nameOf(control, member)
  return [finding('update-stopped', `role/${id}`, { role: id, version: update.to.version, node, why: problem })]
}

function missingProviders(control: Control, role: Role): readonly Finding[] {
  const missing = role.requires.length === 0 ? [] : missingCapabilities(control, role)
  if (missing.length === 0) return []
  const dependsOn = [...control.roles.values()]
    .filter(({ performs }) => performs.some(one => missing.includes(one)))
    .map(({ id }) => `role/${id}`)
  return [finding('capability-missing', `role/${role.id}`, { role: role.id, missing }, { dependsOn })]
}
