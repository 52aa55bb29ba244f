/**
 * Goal: a role with its own copy of the SDK of any release runs as before, and reads the defaults of its kinds. For
 * shipped roles that changes nothing, so it cannot make them restart a replica. Method: the sources of each release.
 *
 * Roles: all.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import type { Role } from '@hivemind/role'
import t from 'tap'
import { Site } from '../rig/index.ts'
import { RELEASES } from '../rig/old-release.ts'
import { bundleReleased, isInHistory, releasedModules } from './released-code.ts'

const skip = !Object.values(RELEASES).every(isInHistory) && 'the history does not contain the commit'
const site = new Site({ t })

const source = (name: string, version: string, properties: object): string => `import { writeFileSync } from 'node:fs'
import { z } from 'zod'
import { defineAsk, defineRole } from './sdk.mjs'
export const role = defineRole({
  name: '${name}', version: '${version}', holders: 'every', config: z.object({}),
  kinds: { '${name}': { type: 'object', properties: ${JSON.stringify(properties)} } },
  watches: { resources: ['${name}'] }, proposes: { resources: ['${name}'] },
  select: ({ resources }) => resources,
  reconcile: rows => writeFileSync('view', JSON.stringify(rows.map(({ definition }) => definition))),
  asks: {
    add: defineAsk(z.object({}), async (_input, { propose }) => {
      const fields = { name: 'shop', definition: { port: 80, free: 'form' }, tags: {}, parent: '', keys: [] }
      await propose({ type: 'resource-created', body: { id: 'R${name}', kind: '${name}', ...fields } })
      return null
    })
  }
})`

/** The defaults in a schema, by the path of their field. */
function defaultsIn(schema: unknown, path: string): Array<readonly [string, unknown]> {
  const { default: value, items, properties = {} } = Object(schema)
  return [
    ...(value === undefined ? [] : [[path, value] as const]),
    ...(items === undefined ? [] : defaultsIn(items, `${path}[]`)),
    ...Object.entries(properties).flatMap(([name, field]) => defaultsIn(field, `${path}.${name}`))
  ]
}

const kindsOf = async (module: string) => ((await import(module)) as { readonly role: Role }).role.manifest.kinds

t.before(async () => {
  if (skip === false) await site.init('a')
})

for (const [release, commit] of skip === false ? Object.entries(RELEASES) : []) {
  const folder = site.path(release)
  const modules = releasedModules(commit, folder)

  t.test(`a role with the SDK of ${release} works, and its second version reads a new default`, async t => {
    const name = `sites-${release.replaceAll('.', '')}`
    const code = join(folder, 'role')
    const view = (): unknown => JSON.parse(readFileSync(join(site.a.dataDir, 'roles', name, 'view'), 'utf8'))
    mkdirSync(code)
    await bundleReleased(modules, '@hivemind/role', join(code, 'sdk.mjs'))
    const port = { type: 'integer' }
    writeFileSync(join(code, 'index.mjs'), source(name, '1.0.0', { port }))
    await site.a.run('role enable', code)
    await site.a.run('role ask', name, 'add')
    const stored = { port: 80, free: 'form' }
    t.strictSame(view(), [stored])
    const verifyTls = { type: 'boolean', default: true }
    writeFileSync(join(code, 'index.mjs'), source(name, '2.0.0', { port, verifyTls }))
    await site.a.run('role update', name, code)
    t.strictSame(view(), [{ ...stored, verifyTls: true }])
    t.hasStrict(JSON.parse(await site.a.run('resource show', `${name}/shop`, '--json')).item, { version: 1 })
    await site.a.run('role disable', name, '--yes')
  })

  t.test(`a resource that a shipped role of ${release} has stored lacks none of today's defaults`, async t => {
    for (const { name, module } of SHIPPED_ROLES.filter(({ module }) => modules.has(module))) {
      const bundle = join(folder, `${name}.mjs`)
      await bundleReleased(modules, module, bundle)
      const present = await kindsOf(module)
      for (const { kind, schema } of await kindsOf(bundle)) {
        const known = new Map(defaultsIn(schema, kind))
        const today = defaultsIn(present.find(one => one.kind === kind)?.schema, kind)
        t.strictSame(
          today.map(([path]) => path).filter(path => !known.has(path)),
          [],
          kind
        )
      }
    }
  })
}

if (skip !== false) t.pass('', { skip })
