/** Which application is a copy of which, as `app restore --as` has recorded it. Pure. */

import { notFound } from '@hivemind/role'
import { type Application, findApplication } from '../state/applications.ts'
import type { Inventory } from '../state/inventory.ts'

/** It compares IDs, because another application may have got the name of the source. */
export const isCopyOf = (source: Application, copy: Application | undefined): boolean =>
  copy?.app.copyOf === source.row.id

/** @throws unless `app restore SOURCE --as NAME` has made that application */
export function findCopy (name: string, source: string, { applications }: Inventory): Application {
  const [original, copy] = [findApplication(source, applications), applications.get(name)]
  if (copy === undefined) throw notFound(`there is no application "${name}"; to make that copy, leave out --replace`)
  if (isCopyOf(original, copy)) return copy
  throw new Error(`${name} is not recorded as a copy of ${source}, so --replace does not overwrite it. To make a ` +
    'copy, give --as a new name and leave out --replace. Nothing was changed')
}
