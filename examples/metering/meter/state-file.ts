/** What the meter remembers across crashes and power cuts. */
import { existsSync } from 'node:fs'
import { open, readFile, rename, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { USAGE } from '@hivemind/example-metering'
import { z } from 'zod'

const schema = z.object({
  /** Everything up to this reading is either in the log or pending. */
  reading: z.object({ boot: z.string(), total: z.int() }),
  /** A report that may or may not have reached the log. */
  pending: z.object({ sequence: z.int(), report: USAGE.schema }).optional()
})
export type State = z.output<typeof schema>

export const load = async (file: string): Promise<State | null> =>
  existsSync(file) ? schema.parse(JSON.parse(await readFile(file, 'utf8'))) : null

/** Replace the file atomically. The rename is durable only once the directory is synced. */
export async function save(file: string, state: State): Promise<void> {
  await writeFile(`${file}.new`, JSON.stringify(state), { flush: true })
  await rename(`${file}.new`, file)
  await using directory = await open(dirname(file))
  await directory.sync()
}
