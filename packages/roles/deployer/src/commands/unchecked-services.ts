/** Finds the services that nothing would restart if they hung. Pure. */
import type { Snapshot } from '../state/snapshot.ts'

/**
 * A check may come from the image, so only a running replica shows that there is none. Jobs end by themselves, and
 * previews are not production.
 *
 * @returns names such as `shop/web`
 */
export const uncheckedServices = (snapshot: Snapshot): readonly string[] =>
  [...snapshot.applications]
    .filter(([, { app }]) => app.preview === undefined)
    .flatMap(([name]) => [
      ...new Set(
        snapshot
          .replicasOf(name)
          .filter(
            ({ isLive, isJob, isRun, phase, health }) =>
              isLive && !isJob && !isRun && phase === 'running' && health === undefined
          )
          .map(({ service }) => `${name}/${service}`)
      )
    ])
    .sort()
