/** An order of a release as the resources and secrets that it writes, and those writes. */
import { randomBytes } from 'node:crypto'
import type { ShadowOrder } from '@hivemind/contracts'
import type { AskContext, RoleFact, RoleState, WriteOptions } from '@hivemind/role'
import type { Application } from '../applications.ts'
import { APP, type App, RELEASE, REVISION, type Release, type Revision, releaseName, revisionName } from '../kinds.ts'
import { inBatches, writeAll } from './batches.ts'
import { pastAfter } from './history.ts'
import type { Draft, PrivateParts } from './plan/draft.ts'
import { SecretNames } from './private-parts.ts'

export type OrderContext = AskContext<unknown, RoleState>

export interface Order {
  readonly release: Release
  /** The new ones. */
  readonly revisions: readonly Revision[]
  /** Texts by name, of the new ones. */
  readonly secrets: ReadonlyMap<string, string>
  /** The application after the order; `app` is undefined before its first. */
  readonly revise: (app: App | undefined) => App
}

/** How a release is tried. */
export interface Terms { readonly canaryPercent?: number | undefined, readonly shadow?: ShadowOrder | undefined }

export function orderOf (
  head: Omit<Release, 'services'>, { services, scale, schedules: { backups, standbys } }: Draft, parts: PrivateParts,
  { canaryPercent, shadow }: Terms, marks: Pick<App, 'preview' | 'limited'>
): Order {
  const { app, number } = head
  const names = new SecretNames(parts)
  const revisions = services.filter(({ keeps }) => keeps === undefined)
    .map(one => ({ app, service: one.name, number, spec: one.spec, images: one.images, ...names.of(one.private) }))
  const entries = services.map(({ name, keeps = number, replicas }) => [name, { revision: keeps, replicas }] as const)
  return {
    release: {
      ...head, services: Object.fromEntries(entries), ...Object.keys(backups).length > 0 && { backups },
      ...Object.keys(standbys).length > 0 && { standbys }
    },
    revisions, secrets: names.added,
    revise (before) {
      if (before === undefined) return { version: 1, wanted: number, serving: 0, scale, past: [], ...marks }
      const { canaryPercent: _ended, shadow: _over, ...kept } = { ...before, ...marks }
      const canary = canaryPercent === undefined || before.serving === 0 ? {} : { canaryPercent }
      // The release that serves keeps its replicas during a shadow.
      const unscaled = Object.keys(before.scale).filter(name => !Object.hasOwn(scale, name))
      const trial = shadow === undefined ? { scale } : { shadow: { ...shadow, unscaled } }
      return { ...kept, version: before.version + 1, wanted: number, past: pastAfter(before), ...canary, ...trial }
    }
  }
}

const created = (kind: string, name: string, definition: Revision | Release): RoleFact => ({
  type: 'resource-created',
  body: { id: `R${randomBytes(8).toString('hex')}`, kind, name, definition, tags: {}, parent: '', keys: [] }
})

/**
 * Only the last write has an effect, and all before it is pruned if that never comes. A revision comes before its
 * secret, since a role cannot list secrets; the release comes after both, so that it is always complete.
 */
export async function writeOrder (
  { release, revisions, secrets, revise }: Order, application: Application | undefined, context: OrderContext
): Promise<void> {
  await writeAll(context, revisions.map(revision => created(REVISION.name, revisionName(revision), revision)))
  await inBatches([...secrets], async ([name, text]) => await context.writeSecret(name, text))
  const cause = await context.propose(created(RELEASE.name, releaseName(release), release))
  const grounds = { cause, reason: `release ${release.number} (${release.origin})` }
  if (application === undefined)
    await context.resources.create(APP.name, release.app, { definition: revise(undefined) }, grounds)
  else await changeApp(application, revise, context, grounds)
}

/** The rollout writes the same resource, so its version says nothing about orders. */
export async function changeApp (
  { row, app: { version } }: Application, revise: (app: App) => App,
  { resources }: Pick<OrderContext, 'resources'>, grounds?: WriteOptions
): Promise<void> {
  await resources.change(row, ({ definition }) => {
    const app = APP.schema.parse(definition)
    if (app.version !== version) throw new Error(overtaken(row.name))
    return { definition: revise(app) }
  }, grounds)
}

export const overtaken = (name: string): string =>
  `somebody else has changed ${name} since this was planned: see hivemind app history ${name}, and try again`
