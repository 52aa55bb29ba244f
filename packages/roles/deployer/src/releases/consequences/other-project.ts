/** Two projects whose folders have the same name would update the same application. Pure. */
import type { ProjectIdentity } from '@hivemind/contracts'
import type { Application } from '../../state/applications.ts'
import { presentRelease } from '../../state/stops.ts'

/** @returns a line that completes "this ...", if the present release came from elsewhere */
export function projectChanges(project: ProjectIdentity | undefined, application: Application | undefined): string[] {
  const { app, places } = application?.releases.get(presentRelease(application.app)) ?? {}
  if (project?.isNamedByFolder !== true || places === undefined) return []
  return project.places.some(place => places.includes(place))
    ? []
    : [
        `replaces ${app}, which was applied from another folder and repository; if that is another project, give this ` +
          'file its own "name:"'
      ]
}
