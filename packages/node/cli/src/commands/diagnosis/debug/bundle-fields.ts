/**
 * The fields that a debug bundle has. A field that is not listed here is not in it, also one that a later agent adds.
 * List only names, ids, addresses, numbers and fixed words: never what a user or a program may fill with any text.
 *
 * Pure.
 */

/** Paths with dots lead through objects and lists. `*` stands for all numbers of an object. */
export const FIELDS = {
  status: `id name phase health cluster.id cluster.name epoch lineage degraded leader.name term firstIndex commitIndex
    appliedIndex lastIndex snapshotIndex stateHash source.mode source.standing source.from quorum.* members.*
    members.names unmet.role unmet.capability addressErrors.name addressErrors.addresses problems.* joinsWaiting events
    unknownEntries heldBack.name heldBack.since heldBack.behind neededReleases.version neededReleases.index sessions
    shutOut repair.* joining.step joining.* joining.refusal.code refusedFrames.* agent.* agent.version agent.nodeVersion
    agent.startedAt agent.dataDirectory agent.listen agent.advertise agent.clockStep.at agent.clockStep.byMs`,
  state: `* id name cluster stateHash chain.index chain.hash standing voters learners outgoing leaders.term
    leaders.leader tombstones.id tombstones.name tombstones.how tombstones.index`,
  peers: 'id connected rttMs',
  host: `at host.virtualisation host.container os.name os.version os.kernel os.architecture cpu.model cpu.* memory.*
    disks.bytes disks.rotational filesystems.type filesystems.bytes`,
  members: `* id name addresses version draining wanted raft condition stopped connected remoteAddress observedAddress
    joinedAt`,
  controlPlane: 'id name raft wanted standing condition match lag',
  problems: 'role type severity since nodes nodeCount',
  settings: 'key value standard',
  roles: `* name version source.type performs requires unmet degraded update.version update.* update.turn
    update.failed.member changedAt holding.name holding.fence holding.reachable`,
  roleNodes: 'node here.state here.* here.missingPackages',
  processes: '* id name node role template managed wanted state last settled since endpoints.port changedAt',
  tasks: '* role action state targets.* addedAt endedAt',
  entries: 'index term epoch kind at hash',
  agentJson: '* name listen advertise tickMs logLevel leaseReads start.type start.peers start.voter start.replaces'
} as const

/** A copy of a value with the listed fields only. */
export const pickFields = (value: unknown, fields: string): unknown =>
  pick(
    value,
    fields
      .trim()
      .split(/\s+/)
      .map(path => path.split('.'))
  )

function pick(value: unknown, paths: ReadonlyArray<readonly string[]>): unknown {
  if (Array.isArray(value)) return value.map(item => pick(item, paths)).filter(item => item !== undefined)
  if (value === null) return null
  if (typeof value !== 'object') return paths.some(path => path.length === 0) ? value : undefined
  const hasNumbers = paths.some(([first]) => first === '*')
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, field]) => {
      if (hasNumbers && typeof field === 'number') return [[key, field]]
      const below = paths.filter(([first]) => first === key && key !== '*').map(path => path.slice(1))
      const picked = below.length === 0 ? undefined : pick(field, below)
      return picked === undefined ? [] : [[key, picked]]
    })
  )
}

export const NEVER_INCLUDED =
  'secrets, tokens and keys; commands, environment and output of processes, roles and tasks; ' +
  'settings of roles; resources, unique keys and tags; payloads, actors and reasons of entries; texts of errors and ' +
  'problems; the audit log; traces'

export const NODES_MAX = 20
