/** What a new release means for stopped services. They stay stopped, because only `app start` names them. Pure. */

import type { App } from '../../kinds.ts'
import type { Application } from '../../state/applications.ts'
import { currentRelease, presentServices } from '../../state/history.ts'
import { isStopped, isWhollyStopped, stoppableNames } from '../../state/stops.ts'
import type { Draft } from '../draft.ts'

export interface Stops {
  readonly stopped: string[]
  /** Whether all services are stopped, so that those which the release adds are too. */
  readonly isWhole: boolean
  /** Whether the first rollout of the application waits for `app start`. */
  readonly isFirst: boolean
}

export function stopsAfter(application: Application | undefined, { services }: Draft, noStart: boolean): Stops {
  if (application === undefined || currentRelease(application.app) === 0)
    return { stopped: noStart ? stoppableNames(services) : [], isWhole: noStart, isFirst: noStart }
  const isWhole = isWhollyStopped(application)
  const kept = stoppableNames(presentServices(application)).filter(name => isStopped(application.app, name))
  const added = isWhole ? stoppableNames(services) : []
  return { stopped: [...new Set([...kept, ...added])], isWhole, isFirst: isWhole && application.app.serving === 0 }
}

export function withStops(app: App, { stopped, isFirst }: Stops): App {
  const { stopped: _before, rollout, ...others } = app
  if (isFirst) return { ...others, stopped }
  return { ...others, ...(rollout && { rollout }), ...(stopped.length > 0 && { stopped }) }
}
