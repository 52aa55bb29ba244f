/**
 * Finds the orders that would take a failing service back to a state that worked: a rollback, and a restore. Each is
 * advised only if its dry run passes.
 */
import { applicationName, backupsOf, type Plan, partIn, restoreRequest } from '@hivemind/contracts'
import type { WaysBack } from '@hivemind/contracts/diagnosis'
import { hivemind, step } from '@hivemind/role'
import { formatMoment } from '@hivemind/system'
import * as z from 'zod'
import type { Release } from '../kinds.ts'
import { healingRestartsOf } from '../rollout/services/healing.ts'
import { type Application, findApplication, ownValue, servicesOf } from '../state/applications.ts'
import { isUnderway, releaseState, rollbackTarget } from '../state/history.ts'
import { volumeName } from '../state/names.ts'
import { Snapshot } from '../state/snapshot.ts'
import { rollBack } from './applications.ts'
import type { OrderContext } from './order.ts'
import { restore } from './restore.ts'

const MINUTE_MS = 60_000
const HOUR_MS = 3_600_000
const DAY_MS = 86_400_000
/** A release is blamed for a problem that began within this time after it. */
const RECENT_MS = DAY_MS

/** `since` is when the problem began. Without a service, any of them may be at fault. */
export const waysBackInput = z.strictObject({
  name: applicationName,
  service: applicationName.optional(),
  since: z.iso.datetime().transform(Date.parse)
})
type Request = z.output<typeof waysBackInput>
type Way = WaysBack[keyof WaysBack]

/** @param context - that of a dry run */
export async function findWaysBack(request: Request, context: OrderContext, now: number): Promise<WaysBack> {
  const snapshot = new Snapshot(context.view)
  const application = findApplication(request.name, snapshot.applications)
  const rollback = await rollbackStep(request, application, context, now)
  const restore = await restoreStep(request, application, context, now)
  return { ...(rollback && { rollback }), ...(restore && { restore }) }
}

function ageText(ms: number): string {
  if (ms < MINUTE_MS) return 'less than a minute'
  if (ms < 2 * HOUR_MS) return `${Math.floor(ms / MINUTE_MS)} min`
  return ms < 2 * DAY_MS ? `${Math.floor(ms / HOUR_MS)} hours` : `${Math.floor(ms / DAY_MS)} days`
}

/** @returns who must give an order that the caller may not; undefined if it is refused for everybody */
async function tryOrder(
  context: OrderContext,
  order: (context: OrderContext) => Promise<Plan>
): Promise<{ readonly needs?: 'admin' } | undefined> {
  // An order throws where it cannot even be planned.
  const passes = async (caller: OrderContext['caller']): Promise<boolean> =>
    await order({ ...context, caller }).then(
      ({ refusals }) => refusals.length === 0,
      () => false
    )
  const { author, isAdmin } = context.caller
  if (await passes(context.caller)) return {}
  return !isAdmin && (await passes({ author, isAdmin: true })) ? { needs: 'admin' } : undefined
}

/**
 * The last change that has served, if a rollback undoes it. That keeps stored variables, and a restart changes nothing.
 */
function lastApplied({ app, releases }: Application): Release | undefined {
  const [last] = [...releases.values()]
    .sort((one, other) => other.number - one.number)
    .filter(({ number, origin }) => origin !== 'restart' && ['serving', 'retired'].includes(releaseState(app, number)))
  return last?.origin === 'apply' && !isUnderway(app) ? last : undefined
}

async function rollbackStep(
  { name, service, since }: Request,
  application: Application,
  context: OrderContext,
  now: number
): Promise<Way> {
  const applied = lastApplied(application)
  const target = rollbackTarget(application)
  if (applied === undefined || target === undefined || since < applied.at || since > applied.at + RECENT_MS) return
  const services = servicesOf(application, applied.number)
  const changed = services.filter(
    ({ name }) => ownValue(applied.services, name)?.revision !== ownValue(target.services, name)?.revision
  )
  const needed = services.find(one => one.name === service)?.spec.dependsOn.map(one => one.service) ?? []
  if (service !== undefined && !changed.some(one => one.name === service || needed.includes(one.name))) return
  const rights = await tryOrder(context, async dry => await rollBack({ name, release: target.number }, dry, now))
  const caution = changed.some(({ spec }) => spec.job && !spec.schedule) ? ', which does not undo its jobs' : ''
  const text = `Release ${applied.number} was applied ${ageText(now - applied.at)} ago. Go back${caution}: `
  // The number keeps a second use of the command from going further back.
  return rights && { ...step(text, hivemind`app rollback ${name} ${target.number}`, '.'), ...rights }
}

/** Damaged data makes a program exit or hang. It does not keep a node from starting it. */
const failsByItself = (app: string, service: string | undefined, snapshot: Snapshot): boolean =>
  snapshot
    .replicasOf(app)
    .some(
      one =>
        one.service === service &&
        (one.exit?.outcome === 'failed' || one.health === 'unhealthy' || healingRestartsOf(one) > 0)
    )

async function restoreStep(
  { name, service, since }: Request,
  application: Application,
  context: OrderContext,
  now: number
): Promise<Way> {
  const snapshot = new Snapshot(context.view)
  if (!failsByItself(name, service, snapshot) || snapshot.restoresOf(name).length > 0) return
  const mounts = servicesOf(application, application.app.serving).find(one => one.name === service)?.spec.volumes ?? []
  const keys = [...new Set(mounts.flatMap(one => (one.external ? [] : one.name)))]
  const names = keys.map(key => volumeName(name, key))
  const backups = backupsOf({ subject: `app/${name}`, names, now }, context.view.resources)
  // Backups go on while a program crashes, and then have the damage too.
  const backup = backups.find(({ at }) => at <= since)
  if (backup === undefined) return
  const at = formatMoment(backup.at)
  const volumes = keys.filter(key => partIn(backup, volumeName(name, key)))
  const rights = await tryOrder(
    context,
    async dry => await restore(restoreRequest.parse({ name, volumes, at }), dry, now)
  )
  const which = backup === backups[0] ? 'the latest backup' : 'the last backup from before this problem'
  const text =
    `If its data is damaged, restore ${which}, which is ${ageText(now - backup.at)} old, and lose what was ` +
    `written to the volume${volumes.length > 1 ? 's' : ''} ${volumes.join(' and ')} since then: `
  const lacksGrant = context.caller.scope?.grants.includes('restores') === false
  const command = hivemind`app restore ${name} --volume ${volumes.join()} --at ${at}`
  return rights && { ...step(text, command), ...(lacksGrant && { needs: 'operator' }), ...rights }
}
