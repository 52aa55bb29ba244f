/** Which application is a copy of which, as `app restore --as` has recorded it. Pure. */

import { type Loss, notFound } from '@hivemind/role'
import { type Application, findApplication, type NamedSpec } from '../state/applications.ts'
import type { Inventory } from '../state/inventory.ts'

/** It compares IDs, because another application may have got the name of the source. */
export const isCopyOf = (source: Application, copy: Application | undefined): boolean =>
  copy?.app.copyOf === source.row.id

/** @throws unless `app restore SOURCE --as NAME` has made that application */
export function findCopy(name: string, source: string, { applications }: Inventory): Application {
  const original = findApplication(source, applications)
  const copy = applications.get(name)
  if (copy === undefined) throw notFound(`there is no application "${name}"; to make that copy, leave out --replace`)
  if (isCopyOf(original, copy)) return copy
  throw new Error(
    `${name} is not recorded as a copy of ${source}, so --replace does not overwrite it. To make a ` +
      'copy, give --as a new name and leave out --replace. Nothing was changed'
  )
}

export const hostsOf = (services: ReadonlyArray<Pick<NamedSpec, 'spec'>>): string[] =>
  services.flatMap(({ spec }) => spec.routes.map(({ host }) => host))

/**
 * Those of these hosts that the source of a copy has, or had. The source forgets a host when its old releases are
 * pruned, so the copy records the answer with each of its own releases.
 */
export function hostsFromSource(hosts: readonly string[], copy: Application, { applications }: Inventory): string[] {
  const source = [...applications.values()].find(one => isCopyOf(one, copy))
  if (source === undefined) return []
  const known = new Set([...hostsOf([...source.revisions.values()]), ...(copy.app.sourceHosts ?? [])])
  return [...new Set(hosts)].filter(host => known.has(host))
}

/** @param route - of a copy, as `matchText` gives it */
export const openedCopy = (source: string, route: string): Loss => ({
  kind: 'opens',
  name: route.replace(/\/$/, ''),
  text: `lets anyone access the data of ${source} through ${route}`,
  remedy: 'To protect the copy, give its route "auth" or "allow".'
})
