/**
 * Sends the requests that enable and update a role, so that an agent of 0.1.8 loses nothing either. Such an agent
 * replaces whatever a request does not name, and rejects the fields `reset` and `rollback`.
 */
import type { Args, Client, Role } from '@hivemind/api'
import { isOlder, type Loss } from '@hivemind/base'
import { type Context, usageError } from '@hivemind/command'
import { requireAccepted } from '@hivemind/command/input'
import { isRow } from '@hivemind/command/roles'
import { lacksField } from '../previous.ts'
import { asEmpty } from './forecast.ts'
import { isSameOrigin } from './source.ts'

export type EnableBody = NonNullable<Args<'role-enable'>['body']>
type Settings = Role['config']

/** The value of `reset` with which a request describes the whole role. */
export const RESET_ALL: NonNullable<EnableBody['reset']> = ['settings', 'nodes', 'user']

/** An agent that does not vote passes the request on, so any node may be the one that carries it out. */
const hasOlderNode = async (client: Client): Promise<boolean> =>
  (await client.call('member-list').catch(asEmpty)).items.some(({ version }) => isOlder(version, '0.1.9'))

/**
 * While a node runs 0.1.8, add what the role must keep to the request.
 *
 * @returns also the enabled role, if it had to be looked up
 */
export async function completeForOlderAgents(
  client: Client,
  body: EnableBody,
  enabled: readonly Role[]
): Promise<{ readonly body: EnableBody; readonly role?: Role | undefined }> {
  if (enabled.length === 0 || !(await hasOlderNode(client))) return { body }
  const likely = enabled.find(({ source }) => isSameOrigin(source, body.source))
  const { reset: _reset, ...trial } = withKeptParts(body, likely)
  const { name } = await client.call('role-enable', { body: { ...trial, dryRun: true } }).then(
    ({ item }) => item.role,
    (error: unknown) => {
      if (likely === undefined) throw error
      return likely
    }
  )
  const role = enabled.find(one => one.name === name)
  return { body: withKeptParts(body, role), role }
}

function withKeptParts(body: EnableBody, role: Role | undefined): EnableBody {
  if (role === undefined) return body
  const { reset = [], members = [], selector = '', config = {}, user } = body
  const keepsNodes = !reset.includes('nodes') && members.length === 0 && selector === ''
  if (keepsNodes && role.selector !== null && role.members.length > 0)
    throw usageError(`release 0.1.8 cannot keep the nodes of ${role.name}`, 'Name them with --on or -l.')
  return {
    ...body,
    ...(keepsNodes && { members: role.members, selector: role.selector ?? '' }),
    ...(!reset.includes('user') && user === undefined && role.user !== null && { user: role.user }),
    ...(!reset.includes('settings') && { config: mergeSettings(role.config, config) })
  }
}

export function mergeSettings(kept: Settings, given: Settings): Settings {
  const merged = Object.entries(given).map(([name, value]) => {
    const before = kept[name]
    return [name, isRow(before) && isRow(value) ? mergeSettings(before as Settings, value as Settings) : value]
  })
  return { ...kept, ...Object.fromEntries(merged) }
}

/** @param before - the enabled role, whose account an agent of 0.1.8 would drop without refusing */
export async function sendEnable(context: Context, body: EnableBody, before: Role | undefined) {
  const client = await context.client()
  try {
    return await client.call('role-enable', { body })
  } catch (error) {
    const { reset, accept = [], ...known } = body
    if (reset === undefined || !lacksField(error)) throw error
    if (before?.user != null && body.user === undefined && !accept.includes(`unprotects:${before.name}`))
      await requireAccepted(context, [accountLoss(before)], { dryRun: body.dryRun })
    return await client.call('role-enable', { body: known })
  }
}

const accountLoss = ({ name, user }: Role): Loss => ({
  kind: 'unprotects',
  name,
  text: `runs the role ${name} under the account of the agent instead of ${user}`,
  remedy: `To keep the account, specify the user ${user}.`
})

/** @param olderConfig - the settings to send to an agent of 0.1.8, if they differ */
export async function sendUpdate(
  client: Client,
  name: string,
  body: NonNullable<Args<'role-update'>['body']>,
  olderConfig: () => Promise<Settings | undefined>
) {
  try {
    return await client.call('role-update', { params: { name }, body })
  } catch (error) {
    const { rollback, ...known } = body
    if (rollback === undefined || !lacksField(error)) throw error
    const config = await olderConfig()
    return await client.call('role-update', { params: { name }, body: { ...known, ...(config && { config }) } })
  }
}
