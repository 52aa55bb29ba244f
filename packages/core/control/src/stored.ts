/**
 * What each release added to the log. The first use of an addition is recorded in the hashed state, so every row and
 * every check here stays for good: without one, a backup counts as damaged and a joining node diverges. previous.ts
 * holds an addition back until all members understand it. Pure.
 */
import { type Index, isOlder } from '@hivemind/base'
import { declaresRights } from './access/protected-kinds.ts'
import { readAccessToken, TOKEN_KIND } from './access/tokens.ts'
import type { Draft, EntryBodies, RoleSource, RoleSpec } from './entries/envelope.ts'
import { TAKEOVER_SINCE } from './events/declarations.ts'
import { namesReplaced, returnsUse, setsTags } from './members/join-tokens.ts'
import { PREPARATION_SINCE } from './members/setup.ts'
import { textFields } from './registry/schema.ts'
import { hasSelector } from './roles/placement.ts'
import { SUCCESSIONS_SINCE } from './roles/predecessors.ts'
import { changesSetting } from './settings.ts'
import type { Control } from './state.ts'
import { put } from './state-hash.ts'

export type Content = Pick<Draft, 'type' | 'body'>
export type Owners = Pick<Control, 'eventTypes' | 'roles'>

/** Whether an entry names an archive, which members of 0.1.0 do not understand. */
function namesArchive({ type, body }: Content): boolean {
  if (type !== 'role-enabled' && type !== 'role-update-begun') return false
  return (body as { readonly source?: Partial<RoleSource> }).source?.type === 'archive'
}

/** Whether an entry declares the size of a feed, which members of 0.1.0 do not understand. */
const declaresSize = ({ body }: Content): boolean => (body as Partial<RoleSpec> | null)?.feedKiB !== undefined

/** Whether an entry shuts members out or readmits one. Members of 0.1.3 would go on serving them. */
const concernsShutOut = ({ type, body }: Content): boolean =>
  type === 'member-readmitted' || (type === 'epoch-bumped' && Object(body).absent !== undefined)

/** The manifests that an entry gives to roles. */
export function manifestsIn({ type, body }: Content): ReadonlyArray<Partial<RoleSpec>> {
  if (type === 'role-enabled' || type === 'role-update-begun') return [Object(body)]
  if (type !== 'processes-added') return []
  const { enables } = Object(body)
  return Array.isArray(enables) ? enables.map(role => Object(role)) : []
}

/** Whether an entry is about consumers, or gives a role some. Members of 0.1.5 would store the role without them. */
const concernsConsumers = (entry: Content): boolean =>
  entry.type.startsWith('consumer-') || manifestsIn(entry).some(({ consumes }) => consumes !== undefined)

/**
 * With these capabilities, shipped roles write fields that their earlier code refuses, misreads or leaves out of date.
 */
export const NEW_CAPABILITIES = [
  {
    name: 'recording who has set the access rules of a route',
    since: '0.1.6',
    capabilities: ['nginx.admin-rules/1', 'deployer.rule-owners/1']
  },
  { name: 'several instances of a service on one node', since: '0.1.7', capabilities: ['host.instance-ids/1'] },
  { name: 'counting replicas by their present memory', since: '0.1.7', capabilities: ['hypervisor.present-memory/1'] },
  { name: 'recording the space that a backup needs', since: '0.1.7', capabilities: ['backup.needed-space/1'] },
  { name: 'long arguments of containers', since: '0.1.8', capabilities: ['hypervisor.long-arguments/1'] },
  { name: 'runs that share memory', since: '0.1.8', capabilities: ['hypervisor.transient-memory/1'] },
  {
    name: 'removing the node of a machine before its deletion',
    since: '0.1.8',
    capabilities: ['fleet.retire-nodes/1']
  },
  { name: 'keeping what services write outside volumes', since: '0.1.9', capabilities: ['hypervisor.kept-writes/1'] },
  { name: 'tearing down the node of a machine', since: PREPARATION_SINCE, capabilities: ['fleet.teardown/1'] },
  { name: 'new backup folders for a new key', since: '0.1.9', capabilities: ['backup.rotated-folders/1'] },
  { name: 'storing commands as secrets', since: '0.1.9', capabilities: ['deployer.private-programs/1'] }
]

const performsAny =
  (capabilities: readonly string[]) =>
  (entry: Content): boolean =>
    manifestsIn(entry).some(
      ({ performs }) => Array.isArray(performs) && performs.some(one => capabilities.includes(one))
    )

/** Whether an entry has a field for the failover of tasks, which members of 0.1.5 would ignore. */
function concernsTaskFailover({ type, body }: Content): boolean {
  switch (type) {
    case 'task-begun':
      return Object(body).once !== undefined
    case 'task-cancelled':
      return Object(body).lost !== undefined
    case 'task-retried':
    case 'cron-ticked':
      return Object(body).any !== undefined
    default:
      return false
  }
}

export const TASK_FAILOVER: Addition = { name: 'the failover of tasks', since: '0.1.6', isIn: concernsTaskFailover }

/** Whether an entry concerns declared events, or enables a role that the SDK of 0.1.6 cannot run. */
const concernsEventContracts = (entry: Content): boolean =>
  entry.type === 'event-type-removed' ||
  manifestsIn(entry).some(({ sdk, events }) => sdk !== undefined || events !== undefined)

const needsSdk =
  (release: RoleSpec['sdk']) =>
  (entry: Content): boolean =>
    manifestsIn(entry).some(({ sdk }) => sdk === release)

/** Whether a kind or a type of events has the format for text. Members of 0.1.7 would refuse its schema. */
function declaresText(entry: Content): boolean {
  const ofRoles = manifestsIn(entry).flatMap(({ kinds, events }) => [kinds, events?.declares].flat())
  const declarations = entry.type === 'kind-defined' ? [entry.body] : ofRoles
  return declarations.some(one => textFields(Object(one).schema).length > 0)
}

/** Whether an entry gives a role a consumer that takes one event at a time. Members of 0.1.7 would drop that field. */
const usesEach = (entry: Content): boolean =>
  manifestsIn(entry).some(({ consumes }) => Array.isArray(consumes) && consumes.some(spec => spec?.each !== undefined))

/** Whether an entry turns on the usage events of the `accounts` role, whose code of 0.1.7 refuses that setting. */
const setsUsageEvents = (entry: Content): boolean =>
  performsAny(['accounts.usage-events/1'])(entry) &&
  manifestsIn(entry).some(({ config }) => Object(config).usageEvents !== undefined)

export const PROCESS_UPDATES_SINCE = '0.1.8'
export const PRODUCERS_SINCE = '0.1.8'
export const DISABLED_ROLES_SINCE = '0.1.9'

/** Whether an entry keeps the settings of the role that it disables. Members of 0.1.8 would forget them. */
const keepsDisabledRole = ({ type, body }: Content): boolean =>
  type === 'role-disabled' && Object(body).keeps !== undefined

/** Whether an entry concerns the successors of consumers, which members of 0.1.8 do not record. */
const concernsSuccessions = (entry: Content): boolean =>
  entry.type === 'consumer-succeeded' ||
  manifestsIn(entry).some(
    manifest =>
      'drops' in manifest ||
      (Array.isArray(manifest.consumes) && manifest.consumes.some(spec => spec?.formerly !== undefined))
  )

/** Whether an entry concerns a node's setup or teardown. A member of 0.1.8 would serve in either. */
const concernsPreparation = (entry: Content): boolean =>
  ['member-prepared', 'member-leaving', 'member-torn-down'].includes(entry.type) ||
  manifestsIn(entry).some(({ prepares }) => prepares !== undefined)

/** Whether an entry creates the token of a producer. Members of 0.1.7 would not limit the number of its sessions. */
function createsProducer({ type, body }: Content): boolean {
  if (type !== 'resource-created') return false
  const { kind, definition } = body as EntryBodies['resource-created']
  return kind === TOKEN_KIND && readAccessToken({ definition })?.permission === 'producer'
}

/** Whether an entry declares an event type of another role that is disabled. Members of 0.1.7 would refuse it. */
function takesOverEventType(entry: Content, { eventTypes, roles }: Owners): boolean {
  return manifestsIn(entry).some(manifest =>
    [manifest.events?.declares].flat().some(one => {
      const owner = eventTypes.get(Object(one).type)?.role
      return owner !== undefined && owner !== Object(manifest).role && !roles.has(owner)
    })
  )
}

/** Whether an entry finishes the upgrade to a release, or to a later one. */
const finishesUpgradeTo =
  (since: string) =>
  ({ type, body }: Content): boolean =>
    type === 'upgrade-finished' && !isOlder(String(Object(body).release), since)

export interface Addition {
  /** As users know it, such as "moving a process". It is stored in the state, so it never changes. */
  readonly name: string
  /** The first release that applies it. */
  readonly since: string
  /** Whether an entry is of the new type, has the new field or value, or has a new effect on the state before it. */
  readonly isIn: (entry: Content, control: Owners) => boolean
}

/** Every addition since 0.1.0, in order. Never change, move or delete a row; stored.test.ts pins them. */
export const ADDITIONS: readonly Addition[] = [
  { name: 'distributing the code of a role', since: '0.1.1', isIn: namesArchive },
  { name: 'feeds with a declared size', since: '0.1.1', isIn: declaresSize },
  { name: 'secrets', since: '0.1.1', isIn: ({ type }) => type.startsWith('secret-') },
  { name: 'enabling a role on nodes with certain tags, also later ones', since: '0.1.1', isIn: hasSelector },
  { name: 'returning the use of a token after a failed join', since: '0.1.1', isIn: returnsUse },
  { name: 'limiting what members write', since: '0.1.1', isIn: changesSetting('members.write') },
  { name: 'join tokens with tags', since: '0.1.1', isIn: setsTags },
  { name: 'join tokens for the successor of a node', since: '0.1.1', isIn: namesReplaced },
  { name: 'a role that protects kinds, or has actions for admins', since: '0.1.2', isIn: declaresRights },
  { name: 'choosing who may use hivemind-lite', since: '0.1.3', isIn: changesSetting('lite.access') },
  { name: 'shutting out absent nodes', since: '0.1.4', isIn: concernsShutOut },
  { name: 'a role that consumes events', since: '0.1.6', isIn: concernsConsumers },
  TASK_FAILOVER,
  ...NEW_CAPABILITIES.map(({ name, since, capabilities }) => ({ name, since, isIn: performsAny(capabilities) })),
  { name: 'a role with defineEvent, a store or a short definition', since: '0.1.7', isIn: concernsEventContracts },
  { name: 'a schema with text()', since: '0.1.8', isIn: declaresText },
  { name: 'a role that uses new features of the SDK', since: '0.1.8', isIn: needsSdk('0.1.8') },
  { name: 'finishing the upgrade', since: '0.1.8', isIn: ({ type }) => type === 'upgrade-finished' },
  { name: 'a consumer with each', since: '0.1.8', isIn: usesEach },
  { name: 'the usage events of ssh users', since: '0.1.8', isIn: setsUsageEvents },
  { name: 'updating a process', since: PROCESS_UPDATES_SINCE, isIn: ({ type }) => type === 'process-updated' },
  { name: 'a producer token', since: PRODUCERS_SINCE, isIn: createsProducer },
  { name: 'taking over an event type', since: TAKEOVER_SINCE, isIn: takesOverEventType },
  { name: 'finishing the upgrade to 0.1.9', since: '0.1.9', isIn: finishesUpgradeTo('0.1.9') },
  { name: 'keeping the settings of a disabled role', since: DISABLED_ROLES_SINCE, isIn: keepsDisabledRole },
  { name: 'the successor of a consumer', since: SUCCESSIONS_SINCE, isIn: concernsSuccessions },
  { name: 'the setup and teardown of nodes', since: PREPARATION_SINCE, isIn: concernsPreparation }
]

/**
 * What a role writes is inside another entry. Events, which most entries are, contain nothing that a node must know.
 */
export function additionsIn(control: Owners, entry: Content, additions: readonly Addition[]): readonly Addition[] {
  if (entry.type === 'event-appended') return []
  const written = entry.type === 'role-wrote' ? (entry.body as { readonly fact: Content }).fact : entry
  return additions.filter(({ isIn }) => isIn(entry, control) || isIn(written, control))
}

/** Before an entry takes effect: remember the releases that every member needs from now on, also later ones. */
export function recordAdditions(control: Control, entry: Content, index: Index): void {
  for (const { name, since } of additionsIn(control, entry, ADDITIONS))
    if (!control.releases.has(since)) put(control, 'releases', since, { id: since, addition: name, index })
}

/** Whether the log has something that a release does not understand, so that it cannot join any more. */
export const isTooOld = ({ releases }: Pick<Control, 'releases'>, version: string): boolean =>
  [...releases.keys()].some(since => isOlder(version, since))
