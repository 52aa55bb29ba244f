/**
 * Two projects whose folders have the same name would update the same application, and the second would get the data
 * of the first. CI applies one project from ever new folders, so another place alone proves nothing. Pure.
 */
import type { ApplyRequest, ProjectIdentity } from '@hivemind/contracts'
import type { Loss } from '@hivemind/role'
import type { Application } from '../../state/applications.ts'
import { presentRelease } from '../../state/stops.ts'

/** If both have a repository, only that counts, because a CI runner may use one folder for all projects. */
export function comesFromElsewhere(project: ProjectIdentity | undefined, { app, releases }: Application): boolean {
  const { places } = releases.get(presentRelease(app)) ?? {}
  if (project?.isNamedByFolder !== true || places === undefined) return false
  const at = Math.min(places.length, project.places.length) - 1
  return places[at] !== project.places[at]
}

/** What shows that two releases are of the same project. */
export interface Traits {
  readonly hosts: readonly string[]
  readonly imageSources: readonly string[]
}

type Service = ApplyRequest['application']['services'][number]

export const traitsOf = (services: ReadonlyArray<Pick<Service, 'spec'>>): Traits => ({
  hosts: services.flatMap(({ spec }) => spec.routes ?? []).map(({ host }) => host),
  imageSources: services.map(({ spec }) => spec.imageSource ?? '')
})

const withoutTag = (reference: string): string => reference.replace(/@.*/, '').replace(/:[^/]*$/, '')

/** Images count only without hosts, since many projects use the same database. Any project may have the host `*`. */
export function keptTraits(before: Traits, after: Traits): 'hosts' | 'images' | 'none' {
  const hosts = before.hosts.filter(host => host !== '*')
  if (hosts.length > 0) return hosts.some(host => after.hosts.includes(host)) ? 'hosts' : 'none'
  const images = after.imageSources.map(withoutTag)
  return before.imageSources.some(one => images.includes(withoutTag(one))) ? 'images' : 'none'
}

export const replacedProject = (app: string): Loss => ({
  kind: 'deletes',
  name: app,
  text: `replaces ${app}, which was applied from another folder or repository`,
  remedy: 'If this is another project, give it its own name with -p, or with "name:" in its file.'
})
