/**
 * What the agent does only for nodes, clients and logs of earlier releases. Each item names the release that needs it.
 * This file is loaded at startup, so it imports little.
 */
import { errorOf } from '@hivemind/api'
import { HivemindError, isOlder, type NodeId } from '@hivemind/base'
import { OLD_WORDS, shippedRoleAt, shippedRoleOf } from '@hivemind/catalogue'
import {
  type Control,
  errorOf as controlErrorOf,
  everyoneRuns,
  heldBackCapabilities,
  type Role,
  type RoleSpec,
  type SecretKey
} from '@hivemind/control'
import type { MemberView } from '@hivemind/kernel'
import type { ClusterProblem } from '@hivemind/role/protocol'
import type { Entry, History } from './history/history.ts'

type Members = Pick<Control, 'members'>

/** Whether no member runs 0.1.0, which knows neither signed join tokens nor tokens with tags. */
export const supportsSignedTokens = (control: Members): boolean => everyoneRuns(control, '0.1.1')

/** Whether no member runs 0.1.0, whose roles may not know the settings that `initialConfig` adds. */
export const supportsInitialConfig = (control: Members): boolean => everyoneRuns(control, '0.1.1')

/** Whether a member answers the reads that another one forwards, which came with 0.1.4. */
export const answersForwardedReads = ({ members }: Members, id: NodeId): boolean =>
  !isOlder(members.get(id)?.version ?? '0.1.0', '0.1.4')

/** A member of 0.1.7 or earlier sends no token when it asks the voters to keep the code of an admin's role. */
export function sharesCodeWithoutToken({ members }: Members, id: NodeId): boolean {
  const member = members.get(id)
  return member !== undefined && isOlder(member.version, '0.1.8')
}

/**
 * The manifest with which a role is enabled or updated. Every node is sent the resources that this manifest watches,
 * and a shipped role may declare that its code of earlier releases fails on some of them. While a member runs such a
 * release, the role watches only the kinds that are safe, and lacks the capabilities that need the others.
 * It also lacks those with which it would write what a member misreads. `upgrade finish` adds them all.
 */
export function forAllMembers<Spec extends Pick<RoleSpec, 'performs' | 'watches'>>(
  { members }: Members,
  name: string,
  source: Role['source'],
  spec: Spec
): Spec {
  const limit = shippedRoleOf(name, source)?.compat?.manifests?.find(({ releases }) =>
    [...members.values()].some(({ version }) => releases.includes(version))
  )
  const heldBack = heldBackCapabilities({ members })
  const performs = (limit ?? spec).performs.filter(capability => !heldBack.includes(capability))
  if (limit === undefined) return { ...spec, performs }
  const feeds = limit.feeds && { feeds: [...limit.feeds] }
  return { ...spec, performs, watches: { ...spec.watches, resources: [...limit.resources], ...feeds } }
}

/**
 * The commands of a role that the agent may list. The command line of 0.1.1 runs the first listed command with a
 * matching name, so a newer command of a shipped role would hide a team's command. Later command lines find the newer
 * commands in their own catalogue.
 */
export function withoutNewCommands<Command extends { readonly name: string }>(
  role: Role | undefined,
  commands: readonly Command[]
): readonly Command[] {
  if (role === undefined || shippedRoleAt(role.source) === undefined) return commands
  return commands.filter(({ name }) => OLD_WORDS.has(name.includes(' ') ? name.slice(0, name.indexOf(' ')) : role.id))
}

/** Agents of 0.1.1 send no permission with an ask. Their callers who may write are at least operators. */
export const impliedPermission = (writes: boolean): 'operator' | 'viewer' => (writes ? 'operator' : 'viewer')

/** Whether a balancer runs code from before the ask for admission. It then cannot object to a rolling update. */
export const lacksAdmission = (error: unknown): boolean =>
  error instanceof HivemindError && error.code === 'HIVE_ROLE_ASK'

/** A leader of 0.1.3 or earlier takes no grant of a role from anybody else. Nodes of all releases apply one. */
export const explainRefusedMove = (error: unknown): unknown =>
  error instanceof HivemindError && error.code === 'HIVE_FACT_RESERVED'
    ? new HivemindError(controlErrorOf('HIVE_UPGRADE_PENDING', 'moving a role needs release 0.1.4 on the leader'))
    : error

/** An agent of 0.1.3 carries no tunnels, even if its role has been started from newer programs. */
export const explainRefusedTunnel = (error: unknown, node: string): unknown =>
  error instanceof HivemindError && error.code === 'HIVE_NET_UNSUPPORTED'
    ? new HivemindError(errorOf('HIVE_TUNNEL_UNSUPPORTED', `the agent of ${node} is older than release 0.1.4`))
    : error

/** Logged for a cron job that release 0.1.0 ran on other days. */
export const CHANGED_DAYS_WARNING =
  'a day field begins with "*", so the day of the month and the day of the week must both match; ' +
  'release 0.1.0 ran the job when either did. See its next runs: hivemind cron show'

/** The cluster is founded by one of the first entries. */
const FIRST_ENTRIES = [1, 2]
const FOUNDER_ENTRIES_MAX = 1_000

/**
 * Whether a key of secrets was created for a role's write, which shows its recovery key to nobody. Releases up to 0.1.2
 * did that without recording it: when the previous key was lost, or when the founder, which alone had the key of
 * `hivemind init`, was away.
 */
export async function wasMadeUnseen({ index }: SecretKey, history: History): Promise<boolean> {
  const entry = await history.entry(index)
  // Later releases give a reason.
  if (entry?.type !== 'secret-key-changed' || entry.reason !== '' || !/(^| via )role:/.test(entry.actor)) return false
  if (entry.body.from !== '') return true
  const first = await Promise.all(FIRST_ENTRIES.map(async at => await history.entry(at)))
  const [founder] = first.flatMap(one => (one?.type === 'cluster-created' ? one.body.founder.id : []))
  return founder !== undefined && wasAway(founder, await history.about(founder, FOUNDER_ENTRIES_MAX, index))
}

/** Whether the founder was unreachable, or had stopped voting and so deleted its key. Its latest entry comes first. */
function wasAway(founder: string, entries: readonly Entry[]): boolean {
  const own = entries.filter(({ body }) => 'member' in body && body.member === founder).map(({ type }) => type)
  return (
    own.some(type => ['voter-unwanted', 'voter-replaced', 'member-left', 'member-removed'].includes(type)) ||
    own.find(type => type === 'member-failed' || type === 'member-returned') === 'member-failed'
  )
}

/** Whether no member runs 0.1.0, which does not understand a role that stores a selector for its nodes. */
export const supportsRoleSelectors = (control: Members): boolean => everyoneRuns(control, '0.1.1')

/**
 * A voter of 0.1.2 or earlier would store a mute, and go on reporting the problem.
 *
 * @throws {HivemindError} HIVE_UPGRADE_PENDING while such a voter exists
 */
export function requireMuteSupport(members: readonly MemberView[]): void {
  const release = '0.1.3'
  const behind = members
    .filter(({ raft, version }) => raft === 'voter' && isOlder(version, release))
    .map(({ name }) => name)
    .join(', ')
  if (behind === '') return
  const message = `muting needs release ${release} on all voters, but an older release is running on ${behind}`
  throw new HivemindError(controlErrorOf('HIVE_UPGRADE_PENDING', message))
}

/** The input of the call `problems` since release 0.1.5. Earlier voters ignore it. */
export const WITH_STEPS = 'steps'

/** An agent of 0.1.4 would pass the steps on to a deployer from whom it withholds the remedy. */
export const problemsForCaller = (problems: readonly ClusterProblem[], input: unknown): readonly ClusterProblem[] =>
  input === WITH_STEPS ? problems : problems.map(({ steps, ...problem }) => problem)

/** An agent of 0.1.4 also saved the problems of its debug switches, which have ended with it. */
export const withoutDebugSwitches = <Saved extends Pick<ClusterProblem, 'role' | 'type'>>(saved: readonly Saved[]) =>
  saved.filter(({ role, type }) => role !== '' || (type !== 'log-level-changed' && type !== 'trace-on'))

/** Whether another agent is older than a call. Those of 0.1.5 do not answer `log-history`. */
export const lacksCall = (error: unknown): boolean =>
  error instanceof HivemindError && error.code === 'HIVE_NET_UNSUPPORTED'
