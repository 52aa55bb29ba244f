/** What a new release puts into the log, and the order of those writes. */

import { randomBytes } from 'node:crypto'
import { RELEASE_REASONS, withoutUpdateOrder } from '@hivemind/contracts'
import type { Caller, RoleFact } from '@hivemind/role'
import { inBatches, writeAll } from '../batches.ts'
import { type Change, type ChangeWith, guardsWrittenFiles, type ProposedRelease } from '../checks/change.ts'
import { type LeftHome, leftHomes } from '../host-paths/left-homes.ts'
import { APP, type App, RELEASE, REVISION, type Release, type Revision, releaseName, revisionName } from '../kinds.ts'
import { fittedRelease, nextNumber } from '../releases/checks.ts'
import { withStops } from '../releases/consequences/stopped-services.ts'
import { WrittenFiles } from '../releases/mounts/written-files.ts'
import { hostsFromSource, hostsOf } from '../restores/copies.ts'
import { type Application, readRow } from '../state/applications.ts'
import { scopeTags } from '../state/disk-groups.ts'
import { pastAfter } from '../state/history.ts'
import type { Inventory } from '../state/inventory.ts'
import { usersSecretsOf } from '../state/names.ts'
import { changeApp, type OrderContext, withNextVersion } from './order.ts'
import { SecretNames } from './private-parts.ts'

/** The log has the whole reason. */
const MESSAGE_MAX = 200
/** The definition of an application has little room, and one host is enough to protect a copy. */
const SOURCE_HOSTS_MAX = 4

type Records = Pick<ProposedRelease, 'record' | 'revisions' | 'secrets' | 'sourceHosts'>
type Drafted = Omit<ProposedRelease, keyof Records>

export function recordsOf(drafted: Drafted, change: Change): Records {
  const { app, application, inventory, snapshot, caller } = change
  const { draft, parts } = drafted
  const number = draft.changed || application === undefined ? nextNumber(app, inventory) : application.app.wanted
  const names = new SecretNames(parts)
  const revisions = draft.services
    .filter(({ keeps }) => keeps === undefined)
    .map(one => ({
      app,
      service: one.name,
      number,
      spec: withoutUpdateOrder(one.spec),
      images: one.images,
      ...names.of(one.private)
    }))
  const sourceHosts = application === undefined ? [] : sourceHostsOf(application, drafted, inventory)
  const written = application && new WrittenFiles(application, draft.services, snapshot)
  const record = fittedRelease({
    ...releaseRecord(drafted, number, caller, leftHomes(app, draft.services, snapshot)),
    ...written?.fieldsOfRelease(guardsWrittenFiles(change) && drafted.request.shadow?.promote !== false)
  })
  return { record, revisions, secrets: names.added, sourceHosts }
}

/** The earlier revisions count too, because a rollback brings their hosts back. */
function sourceHostsOf(copy: Application, { draft, takeover }: Drafted, inventory: Inventory): string[] {
  if (copy.app.copyOf === undefined) return []
  const hosts = hostsOf([...draft.services, ...copy.revisions.values()])
  return [...new Set([...hostsFromSource(hosts, copy, inventory), ...takeover.hosts])].slice(0, SOURCE_HOSTS_MAX)
}

function releaseRecord(drafted: Drafted, number: number, caller: Caller, left: readonly LeftHome[]): Release {
  const { request, draft, variables, takeover } = drafted
  const { app, origin, at, restores, commit, places } = request
  const { backups, standbys, unsaved } = draft.schedules
  const services = Object.fromEntries(
    draft.services.map(({ name, keeps = number, replicas }) => [name, { revision: keeps, replicas }])
  )
  const record: Release = { app, number, origin, at, author: caller.author, services, variables: request.variables }
  if (restores !== undefined) record.restores = restores
  if (commit !== undefined) record.commit = commit
  if (places !== undefined) record.places = places
  if (caller.reason) record.message = caller.reason.slice(0, MESSAGE_MAX).toWellFormed()
  if (Object.keys(backups).length > 0) record.backups = backups
  if (Object.keys(standbys).length > 0) record.standbys = standbys
  if (unsaved !== undefined) record.unsaved = [...unsaved]
  if (left.length > 0) record.leaves = Object.fromEntries(left.map(one => [one.name, one.nodes.map(({ id }) => id)]))
  const stopFirst = draft.services.filter(({ spec }) => spec.stopsFirst).map(({ name }) => name)
  if (stopFirst.length > 0) record.stopFirst = stopFirst
  return { ...record, ...variables.fields, ...takeover.fields }
}

/** What an application keeps beyond the release that has brought it. */
function marksOf({ request: { preview, copyOf }, completion, sourceHosts }: ProposedRelease): Partial<App> {
  const marks: Partial<App> = {}
  if (preview !== undefined) marks.preview = preview
  if (copyOf !== undefined) marks.copyOf = copyOf
  if (sourceHosts.length > 0) marks.sourceHosts = sourceHosts
  if (completion.isLimited) marks.limited = true
  return marks
}

/** The application once it wants this release. @param before - undefined for a new application */
export function appWith(release: ProposedRelease, before: App | undefined): App {
  const {
    record,
    draft: { scale },
    stops
  } = release
  const app =
    before === undefined
      ? { version: 1, wanted: record.number, serving: 0, scale, past: [] }
      : succeededBy(release, before)
  return withStops({ ...app, ...marksOf(release) }, stops)
}

function succeededBy({ request: { canaryPercent, shadow }, record, draft }: ProposedRelease, before: App): App {
  const { canaryPercent: _ended, shadow: _over, startedEarly, ...kept } = before
  const app: App = { ...kept, version: before.version + 1, wanted: record.number, past: pastAfter(before) }
  if (canaryPercent !== undefined && before.serving > 0) app.canaryPercent = canaryPercent
  // A new value brings no other image, so the programs that have seen the volumes are still the same.
  if (startedEarly !== undefined && record.origin === 'env' && before.serving === 0) app.startedEarly = startedEarly
  if (shadow === undefined) return { ...app, scale: draft.scale }
  // The release that serves keeps its replicas during a shadow.
  const unscaled = Object.keys(before.scale).filter(name => !Object.hasOwn(draft.scale, name))
  return { ...app, shadow: { ...shadow, unscaled } }
}

const created = (kind: string, name: string, definition: Revision | Release): RoleFact => ({
  type: 'resource-created',
  body: { id: `R${randomBytes(8).toString('hex')}`, kind, name, definition, tags: {}, parent: '', keys: [] }
})

/**
 * Only the last write, that of the application, has an effect. If it never comes, the pruner removes the others. A
 * revision is written before its secret, because a role cannot list secrets and would not find an orphan. The release
 * comes after both, so that it is always complete, and before the secret of its templates.
 */
export async function writeRelease(change: ChangeWith<'release'>, context: OrderContext): Promise<void> {
  const { application, release } = change
  const { draft, record, revisions, secrets, variables } = release
  if (application !== undefined && !draft.changed) return await moveCanary(release, application, context)

  await writeAll(
    context,
    revisions.map(revision => created(REVISION.name, revisionName(revision), revision))
  )
  await inBatches([...secrets], async ([name, text]) => await context.writeSecret(name, text))
  const cause = await context.propose(created(RELEASE.name, releaseName(record), record))
  await variables.write(record.number, context)

  const grounds = { cause, reason: RELEASE_REASONS.order.write(record.number, record.origin) }
  if (application !== undefined) return await changeApp(application, app => appWith(release, app), context, grounds)
  await inBatches(leftoverUsers(change), context.removeSecret)
  const tags = scopeTags(context.caller.scope)
  await context.resources.create(APP.name, record.app, { definition: appWith(release, undefined), tags }, grounds)
}

/** The users of a removed application of this name. The pruner comes too late for the routes of its successor. */
function leftoverUsers({ app, inventory }: Change): string[] {
  const revisions = inventory.rows(REVISION.name).flatMap(row => readRow(REVISION, row) ?? [])
  return [...new Set(revisions.flatMap(one => (one.app === app ? usersSecretsOf(app, one.spec) : [])))]
}

async function moveCanary(release: ProposedRelease, application: Application, context: OrderContext): Promise<void> {
  const { canaryPercent } = release.request
  await changeApp(application, app => ({ ...withNextVersion(app), ...marksOf(release), canaryPercent }), context)
}
