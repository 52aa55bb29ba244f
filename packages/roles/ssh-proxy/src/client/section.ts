/**
 * The section `users` of a configuration file: the users of the ssh proxies. A file may have thousands of them, so they
 * go to the role `accounts` in batches, which it checks and writes.
 */
import { announcementsIn, type DeclaredImpact, HivemindError, type Loss } from '@hivemind/base'
import { errorOf } from '@hivemind/command'
import {
  ask,
  type Change,
  duplicates,
  nameOf,
  outcomeOf,
  pickFields,
  presentOf,
  type Report,
  type RoleSection,
  type Session,
  type Spec,
  shippedRows,
  sourceTags,
  tryAsk
} from '@hivemind/command/configuration'
import {
  filedUser,
  USER,
  USER_BATCH_MAX,
  type UserBatchAnswer,
  userSettings,
  withKeptSettings
} from '@hivemind/contracts'
import { lossName, lostByUser } from '../accounts/losses.ts'

const ROLE = 'accounts'
const FIELDS = Object.keys(userSettings.shape)
const DEFAULTS: Spec = userSettings.parse({})
/** A file that sets a field to any other default means that value, while an omitted field stays. */
const FILED_DEFAULTS = filedUser.parse({}) as Spec
/** Well below the limit of a request. */
const BATCH_BYTES = 1024 * 1024
/** A key in Base64 begins with the length of the name of its type (RFC 4253 6.6). */
const KEY = /\sAAAA[\w+/=]{40,}/

const keysOf = ({ keys = [] }: Spec): readonly string[] => keys as readonly string[]

export const section: RoleSection = {
  order: 50,
  path: ['users'],
  noun: 'user',
  kind: USER.name,
  isPublic: true,
  schema: filedUser,
  keyOf: nameOf({ pattern: /^[a-z0-9][a-z0-9._-]{0,62}$/, expected: 'up to 63 lower-case letters, digits and ._-' }),
  specOf(fields) {
    if (keysOf(fields).every(key => KEY.test(key))) return pickFields(fields, FIELDS, FILED_DEFAULTS)
    throw new SyntaxError('keys: expected public keys, each as it appears in its .pub file')
  },
  list: cluster =>
    shippedRows(cluster, USER.name).map(row => presentOf(row, row.name, pickFields(row.definition, FIELDS, DEFAULTS))),
  complete(entries, cluster) {
    const present = new Map(shippedRows(cluster, USER.name).map(({ name, definition }) => [name, definition]))
    return entries.map(entry => ({
      ...entry,
      spec: pickFields(withKeptSettings(filedUser.parse(entry.spec), present.get(entry.key)), FIELDS, DEFAULTS)
    }))
  },
  clashes: entries =>
    duplicates(
      entries,
      ({ spec }) => keysOf(spec).map(key => KEY.exec(key)?.[0].trim() ?? key),
      ({ key }) => `keys: the user ${key} has the same key`
    ),
  roleOf: () => ROLE,
  dependsOn: [],
  async perform(changes, session, report) {
    // A key may move from one user to another, so removals come first, then changes, and new users last.
    const rank = ({ wanted, present }: Change): number => (wanted === undefined ? 0 : present === undefined ? 2 : 1)
    for (const batch of batchesOf(changes.toSorted((one, other) => rank(one) - rank(other))))
      if (session.context.io.stop.aborted || !(await send(batch, session, report))) return
  }
}

function* batchesOf(changes: readonly Change[]): Generator<readonly Change[]> {
  let from = 0
  let bytes = 0
  for (const [at, { wanted }] of changes.entries()) {
    bytes += Buffer.byteLength(JSON.stringify(wanted?.spec ?? {}))
    if (bytes < BATCH_BYTES && at + 1 - from < USER_BATCH_MAX && at + 1 < changes.length) continue
    yield changes.slice(from, at + 1)
    ;[from, bytes] = [at + 1, 0]
  }
}

/**
 * The impacts of each change of a batch. If the role has found no loss, ours count, because release 0.1.8 finds none.
 *
 * @param found - by the role, which combines many losses into one
 */
function impactsIn(batch: readonly Change[], found: readonly Loss[]): (change: Change) => readonly DeclaredImpact[] {
  const byName = new Map(batch.map(change => [lossName(change.key), change]))
  const byChange = Map.groupBy(found, ({ name }) => byName.get(name) ?? batch[0])
  return change => {
    const own = [...lostByUser(change.key, change.present?.spec, change.wanted?.spec, Date.now())]
    return found.length === 0 ? own : [...announcementsIn(own), ...(byChange.get(change) ?? [])]
  }
}

/** Send one batch, and report its outcomes. @returns whether the next batch should be sent */
async function send(batch: readonly Change[], session: Session, report: Report): Promise<boolean> {
  const users = batch.map(({ key, wanted, present }) => ({
    name: key,
    version: present?.version ?? 0,
    settings: wanted === undefined ? null : { enabled: true, reason: '', expires: '', ...wanted.spec }
  }))
  try {
    const input = { users, tags: sourceTags(session) }
    const { answer, losses } = session.isDryRun
      ? await tryAsk<UserBatchAnswer>(session, ROLE, 'user-apply', input)
      : { answer: await ask<UserBatchAnswer>(session, ROLE, 'user-apply', input), losses: [] }
    const { refused, isWritten, notes = [] } = answer
    const impactsOf = impactsIn(batch, losses)
    for (const note of notes) session.context.progress.hint(note)
    const problems = new Map(refused.map(({ name, problem }) => [name, problem]))
    for (const change of batch) {
      const problem = problems.get(change.key)
      if (problem !== undefined) report(change, { error: new HivemindError(errorOf('HIVE_CLI_USAGE', problem)) })
      else if (session.isDryRun) report(change, { losses: impactsOf(change) })
      else if (isWritten) report(change, {})
    }
    return session.isDryRun || refused.length === 0
  } catch (error) {
    for (const change of batch) report(change, outcomeOf(error))
    return session.isDryRun
  }
}
