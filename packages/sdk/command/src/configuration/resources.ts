/**
 * Helpers for sections whose entries are resources. A section checks a change with a dry run of its role's command, and
 * then writes the resource itself. That way a write fails if the resource has changed since the plan, and a new
 * resource gets the tag of its source in the same log entry.
 */

import type { Resource } from '@hivemind/api'
import type { Loss } from '@hivemind/base'
import { shippedRoleOf } from '@hivemind/catalogue'
import { tryAccepting } from '../input/consent.ts'
import { dryRunOf } from '../output/reply.ts'
import { lossesOfWrite } from '../roles/losses.ts'
import type { Change, Cluster, Outcome, Present, Session, Spec } from './section.ts'

/** The tag that names the configuration which created a resource. `apply --prune` removes only its own resources. */
export const SOURCE_TAG = 'hivemind-source'
export const APP_TAG = 'hivemind-app'
/** Generous, because a role may have to call a provider, or test the configuration of a program. */
const ASK_MS = 60_000

export const sourceTags = ({ source }: Pick<Session, 'source'>): Record<string, string> =>
  source === undefined ? {} : { [SOURCE_TAG]: source }

/** The resources of a kind of a shipped role; none if a team's role has a kind of that name. */
export function shippedRows({ roles, resources }: Cluster, kind: string): readonly Resource[] {
  const isOfTeam = roles.some(
    ({ name, source, kinds }) => kinds.some(one => one.name === kind) && shippedRoleOf(name, source) === undefined
  )
  return isOfTeam ? [] : (resources.get(kind) ?? [])
}

export function presentOf(row: Resource, key: string, spec: Spec): Present {
  const {
    version,
    tags: { [SOURCE_TAG]: source, [APP_TAG]: app },
    parentName
  } = row
  const owner = app === undefined ? parentName || undefined : `the application ${app}`
  return { key, spec, version, source, owner, row }
}

/** The fields of a resource that a file cannot set. They are the role's state, which a change must keep. */
export const stateOf = (present: Present | undefined, fields: readonly string[]): Spec =>
  Object.fromEntries(Object.entries(present?.row?.definition ?? {}).filter(([name]) => !fields.includes(name)))

/** Send a request to a role, as a dry run if the session is one. The losses of a dry run are left to the write. */
export const ask = async <Answer>(session: Session, role: string, name: string, input: object): Promise<Answer> =>
  session.isDryRun
    ? (await tryAsk<Answer>(session, role, name, input)).answer
    : await sendAsk<Answer>(session, role, name, input)

/** Do a dry run of a request. @returns its answer, and the losses that the real request must accept */
export async function tryAsk<Answer>(
  session: Session,
  role: string,
  name: string,
  input: object
): Promise<{ readonly answer: Answer; readonly losses: readonly Loss[] }> {
  const { result, losses } = await tryAccepting(
    async accept => await sendAsk<Answer>({ ...session, isDryRun: true }, role, name, input, accept)
  )
  return { answer: result, losses }
}

async function sendAsk<Answer>(
  { client, context, reason, isDryRun }: Session,
  role: string,
  name: string,
  input: object,
  accept?: string[]
): Promise<Answer> {
  const body = { input: input as Spec, reason, ...dryRunOf(isDryRun), ...(accept && { accept }) }
  const deadlineMs = Math.max(context.globals.timeout, ASK_MS)
  const { item } = await client.call('role-ask', { params: { name: role, ask: name }, body }, { deadlineMs })
  return item.answer as Answer
}

interface Written {
  readonly kind: string
  readonly name: string
  readonly definition: Spec
  readonly keys?: string[]
}

/** Create or change a resource. */
export async function writeResource({ present }: Change, written: Written, session: Session): Promise<Outcome> {
  const { context, client, cluster, reason, isDryRun } = session
  async function send(accept?: string[]): Promise<Pick<Outcome, 'claims'>> {
    const terms = { reason, ...dryRunOf(isDryRun), ...(accept && { accept }) }
    if (present?.row === undefined)
      return (await client.call('resource-create', { body: { ...written, tags: sourceTags(session), ...terms } })).item
    const body = { definition: written.definition, version: present.version, ...terms }
    return (await client.call('resource-change', { params: { name: present.row.id }, body })).item
  }
  if (!isDryRun) {
    await send()
    return {}
  }
  const { result, losses } = await tryAccepting(send)
  const more = await lossesOfWrite(context, cluster.roles, present?.row ?? null, written)
  return { losses: [...losses, ...more], claims: result.claims }
}

export async function removeResource({ present }: Change, session: Session): Promise<Outcome> {
  const { context, client, cluster, reason, isDryRun } = session
  if (present?.row === undefined) return {}
  if (isDryRun) return { losses: await lossesOfWrite(context, cluster.roles, present.row, null) }
  const { id: name, version } = present.row
  await client.call('resource-remove', { params: { name }, query: { version, reason } })
  return {}
}
