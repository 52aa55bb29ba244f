/** A role for tests that only need its actions: `rest` succeeds and `fail` fails. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'

const SOURCE = `import { defineRole } from '@hivemind/role'
import { z } from 'zod'
export const role = defineRole({
  name: 'idle', version: '1.0.0', holders: 'every', config: z.object({ level: z.string().default('info') }),
  select: () => 0, reconcile () {},
  actions: {
    rest: { input: z.looseObject({}), run () {} },
    fail: { input: z.object({}), run () { throw new Error('it will not') } }
  }
})
`

/** Write the code of the role into a directory. @returns its path */
export function writeIdleRole(directory: string): string {
  const at = join(directory, 'idle.ts')
  writeFileSync(at, SOURCE)
  return at
}
