/**
 * A typed kind whose field `port` is retired under the old release, by the second version of its role.
 *
 * Load it only after `requireRelease`, like `upgrade-steps.ts`.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { hivemind, json, site } from './upgrade-steps.ts'

/** @returns the folder of its code */
function writeRole(version: string, fields: string): string {
  const folder = site.path(`sites-${version}`)
  mkdirSync(folder)
  writeFileSync(
    join(folder, 'index.ts'),
    `import { defineAsk, defineKind, defineRole } from '@hivemind/role'
import { z } from 'zod'

const SITE = defineKind('site', { ${fields} })
let sites = []

export const role = defineRole({
  name: 'sites', version: '${version}', holders: 'every', config: z.object({}),
  kinds: [SITE], watches: { resources: [SITE] }, proposes: { resources: [SITE] },
  select: ({ resources }) => resources,
  reconcile (view) { sites = view },
  asks: {
    list: defineAsk(z.object({}), () => sites.map(({ definition }) => definition), { reads: true }),
    grow: defineAsk(z.object({}), async (_, { resources }) => {
      await resources.of(SITE).change(sites[0], ({ definition }) =>
        ({ definition: { workers: definition.workers + 1 } }))
      return null
    })
  }
})
`
  )
  return folder
}

const readByRole = async (): Promise<unknown> => (await json('new', 'b', 'role ask sites list')).item
const stored = async (): Promise<unknown> => (await json('new', 'b', 'resource show site/shop')).item['definition']

export async function retireField(): Promise<void> {
  const workers = 'workers: z.int().default(1)'
  await hivemind('old', 'b', ['role', 'enable', writeRole('1.0.0', `port: z.string(), ${workers}`), '--on', 'b'])
  await hivemind('old', 'b', ['resource', 'create', 'site', 'shop', '-d', '{"port":"8081"}'])
  await hivemind('old', 'b', ['role', 'update', 'sites', writeRole('2.0.0', workers)])
}

export async function useRetiredField(t: Test): Promise<void> {
  t.strictSame(await readByRole(), [{ workers: 1 }], 'the role does not see the field')
  await hivemind('new', 'b', ['role', 'ask', 'sites', 'grow'])
  t.strictSame(await stored(), { port: '8081', workers: 2 }, 'its write keeps the value')
  await hivemind('new', 'b', ['role', 'update', 'sites', '--rollback'])
  t.strictSame(await readByRole(), [{ port: '8081', workers: 2 }], 'the first version finds it again')
}
