/** What a restore with `--salvage` could not read, as its node reports it and as commands show it. Pure. */
import * as z from 'zod'
import { restoredFrom } from './backup.ts'

/** The capability of hypervisors that can salvage. The log lists it once `upgrade finish` has run. */
export const SALVAGE = 'hypervisor.salvage/1'

export const salvageOption = z
  .boolean()
  .optional()
  .describe('Restore the readable files of a damaged backup, and list the others.')

export const isSalvaged = ({ definition }: { readonly definition: Readonly<Record<string, unknown>> }): boolean =>
  restoredFrom.safeParse(definition['restored']).data?.salvage === true

export const UNREADABLE_SHOWN = { paths: 20, bytes: 2_000 } as const

/** A fact has little room, so the whole list stays in a file on the node. */
export const unreadableFact = z.object({
  count: z.int().min(0),
  /** The first lines of the list. */
  first: z.array(z.string()).max(UNREADABLE_SHOWN.paths),
  file: z.string()
})
export type UnreadableFact = z.output<typeof unreadableFact>

export interface Salvaged {
  readonly volume: string
  readonly node: string
  /** Absent while the node does not report it, and after the volume has moved. */
  readonly unreadable?: UnreadableFact | undefined
}

/** Whether a volume lacks files, or may lack some. */
export const isIncompleteSalvage = ({ unreadable }: Salvaged): boolean => unreadable?.count !== 0

export function salvageLines({ volume, node, unreadable }: Salvaged): readonly string[] {
  if (unreadable === undefined) return [`${volume} may be missing files, but ${node} does not report which`]
  const { count, first, file } = unreadable
  if (count === 0) return [`${volume} is complete: all its files were readable`]
  return [
    `${volume} is missing the files that were unreadable in its backup:`,
    ...first.map(path => `  ${path}`),
    ...(count > first.length ? [`  and ${count - first.length} more; the whole list is on ${node} in ${file}`] : [])
  ]
}
