/** Previews: applications that were created with `--expires`, and remove themselves when that time is over. */

import type { Context, RoleState } from '@hivemind/role'
import type { App } from '../kinds.ts'
import { type Application, readApplications } from '../state/applications.ts'
import { supportsRuntimeOptions } from '../stored.ts'
import { changeApp } from './order.ts'

type Preview = NonNullable<App['preview']>

/**
 * The lifetime of an application after an `apply`, which starts it again. Pure.
 *
 * @param seconds - of `--expires`
 * @returns undefined if it is no preview
 */
export function previewAfter(
  application: Application | undefined,
  seconds: number | undefined,
  now: number,
  view: RoleState
): Preview | undefined {
  const present = application?.app.preview
  const lifetime = seconds ?? present?.seconds
  if (lifetime === undefined) return undefined
  if (application !== undefined && present === undefined) {
    throw new Error(
      `${application.row.name} exists and is not a preview; --expires works only for a new ` +
        'application: choose another name with -p'
    )
  }
  if (!supportsRuntimeOptions(view))
    throw new Error('--expires needs the hypervisor role; after an upgrade, run: hivemind upgrade finish')
  return { seconds: lifetime, expiresAt: now + 1_000 * lifetime }
}

type Rows = Pick<RoleState, 'resources'>

const expiredIn = ({ resources }: Rows, now: number): Application[] =>
  [...readApplications(resources).values()].filter(
    ({ app: { preview, removing } }) => preview !== undefined && preview.expiresAt <= now && removing !== true
  )

/** When the next preview expires; `Infinity` if there is none. */
export const nextExpiry = (view: Rows): number =>
  Math.min(...expiredIn(view, Infinity).map(({ app }) => app.preview?.expiresAt ?? Infinity))

/** This must not run during an order, which may extend a preview. */
export async function removeExpired(context: Context<unknown, RoleState>, now: number): Promise<void> {
  if (expiredIn(context.view, now).length === 0) return
  await context.refresh() // The previous holder may have extended it.
  for (const application of expiredIn(context.view, now)) {
    await changeApp(application, app => ({ ...app, version: app.version + 1, removing: true }), context, {
      cause: application.row.changedIndex,
      reason: 'the preview has expired'
    })
  }
}
