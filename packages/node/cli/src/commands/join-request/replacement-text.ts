/** What the approval of `join --replace` does to the old node. */
import type { JoinRequest } from '@hivemind/api'
import { listNames } from '../node/node-data.ts'

/** It follows "this will". */
export const replacementText = ({ id, name, data }: NonNullable<JoinRequest['replaces']>): string =>
  `remove the present ${name} (${id}) for good, and give its name and roles to the new node` +
  (data.length === 0 ? '' : `; the data of ${listNames(data)} stays on the disks of the old one`)
