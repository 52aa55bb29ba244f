/** What the commands do only for agents and command lines of earlier releases. */
import type { Client, Role, Status } from '@hivemind/api'
import { HivemindError, type InputIssue, isOlder, type Loss } from '@hivemind/base'

const hasCode = (error: unknown, ...codes: readonly string[]): error is HivemindError =>
  error instanceof HivemindError && codes.includes(error.code)

/**
 * Whether the agent is older than the route that was called. Release 0.1.0 cannot list the commands of roles, and 0.1.1
 * cannot search the log.
 */
export const lacksRoute = (error: unknown): boolean => hasCode(error, 'HIVE_API_NO_ROUTE')

/** Whether the agent refuses a newer field. Release 0.1.1 knows no dry run of an update, and no permissions of asks. */
export const lacksField = (error: unknown): boolean => hasCode(error, 'HIVE_API_BAD_REQUEST')

/** Whether the agent, or another member, runs release 0.1.0, which cannot distribute the code of a role. */
export const lacksCodeDistribution = (error: unknown): error is HivemindError =>
  hasCode(error, 'HIVE_API_NO_ROUTE', 'HIVE_UPGRADE_PENDING')

/** Whether an agent before 0.1.2 was asked for a debug report, either directly or through another agent. */
export const lacksDebugReport = (error: unknown): boolean => hasCode(error, 'HIVE_API_NO_ROUTE', 'HIVE_NET_UNSUPPORTED')

/**
 * A handler for `catch` that says which release has brought a route that the agent does not know.
 *
 * @param lack - completes "this agent is older than RELEASE, and ..."
 */
export const explainOldAgent =
  (release: string, lack: string, hint = 'Upgrade it, or ask an upgraded node: hivemind upgrade status.') =>
  (error: unknown): never => {
    if (!hasCode(error, 'HIVE_API_NO_ROUTE')) throw error
    throw new HivemindError({ ...error.details, message: `this agent is older than ${release}, and ${lack}`, hint })
  }

/** An agent before 0.1.2 has no console, and refuses to check the access to one of the console's routes. */
export async function explainMissingConsole(error: unknown): Promise<never> {
  const isOld = lacksField(error) || lacksRoute(error)
  throw isOld ? (await import('@hivemind/command/console')).noConsole() : error
}

/** Whether the agent can list problems, which release 0.1.1 cannot. */
export const knowsProblems = ({ problems }: Status): boolean => problems !== undefined

/** Agents of 0.1.1 cannot try an update. It then goes on untried, unless the user has asked for a dry run. */
export function skipTrial(error: unknown, dryRun: boolean): null {
  if (!dryRun && lacksField(error)) return null
  throw error
}

/** Whether a rotation uses the recovery key that the caller has made. Agents before 0.1.2 make their own. */
export const acceptsRecoveryKey = async (client: Client): Promise<boolean> =>
  (await client.members()).every(
    ({ raft, condition, version }) => (raft !== 'voter' && condition !== 'self') || !isOlder(version, '0.1.2')
  )

/** Release 0.1.1 took `instances=4,level=debug` for two settings, so that form stays. Other commas are text. */
export const SEVERAL_SETTINGS = /^[^=,]+=[^=,]*(,\s*([^=,]+=[^,]*)?)+$/

/** Roles and agents of 0.1.4 name an invalid field only in their message, after this prefix. */
export function issueInMessage(message: string, prefix: string): InputIssue | undefined {
  if (!message.startsWith(prefix)) return undefined
  const [, field = '', text = ''] = /^([\w-]+)[^:]*: (.*)/s.exec(message.slice(prefix.length)) ?? []
  return { field, text }
}

/** An agent of 0.1.8 knows no successors, and does not refuse a version that leaves events without a reader. */
export async function skipsOfOlderAgent(
  client: Client,
  { name: role, consumes = [] }: Role,
  next: ReadonlyArray<{ readonly name: string; readonly events: readonly string[] }>
): Promise<Loss[]> {
  const losses = consumes.flatMap(({ name, events }): Loss[] => {
    const skipped = events.filter(type => !next.some(one => one.name === name && one.events.includes(type)))
    const text = `stops the consumer ${name} of ${role} from reading ${skipped.join(', ')}`
    const remedy = 'To rename a consumer, upgrade the cluster first.'
    return skipped.length === 0 ? [] : [{ kind: 'skips', name: `${role}/${name}`, text, remedy }]
  })
  return losses.length > 0 && isOlder((await client.call('status')).item.agent.version, '0.1.9') ? losses : []
}
