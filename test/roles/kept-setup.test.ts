/**
 * Goal: commands change only the part of a role's setup that they name, and an admin can repair a role that hangs.
 * Method: a voter `a`, a member `b`, and versions of a team's role that are packed from different folders.
 */
import { chmodSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import t from 'tap'
import { startSite, until } from '../rig/index.ts'

if (process.getuid?.() !== 0) {
  t.pass('', { skip: 'needs root to run a role under another account' })
  process.exit()
}

const site = await startSite({ t, nodes: { a: {}, b: { voter: false } } })
const { a } = site
chmodSync(site.directory, 0o755)

const SETTINGS = `label: z.string(), price: z.int().default(1), deny: z.array(z.string()).optional(),
  smtp: z.object({ host: z.string().default(''), port: z.int().default(25) }).prefault({})`
const LOSSES = `losses(change, _view, config) {
  if (config.label === 'hang') for (const end = Date.now() + 6_000; Date.now() < end; );
  if (change.type === 'disabled' && config.label === 'guard') return [{ kind: 'opens', name: 'gate', text: 'opens it' }]
  if (change.type !== 'settings' || config.deny === undefined || change.config.deny !== undefined) return []
  return [{ kind: 'opens', name: 'till', text: 'admits everybody' }]
}`

/** @returns the folder of this version */
function release(version: string, settings = '', name = 'till'): string {
  site.write(`${version}/package.json`, JSON.stringify({ name: 'till', version, type: 'module', main: 'index.ts' }))
  const code = `import { defineRole } from '@hivemind/role'
    import { z } from 'zod'
    import { existsSync } from 'node:fs'
    if ('${version}' === '5.0.0' && existsSync('${site.path('crash')}')) process.exit(1)
    export const role = defineRole({
      name: '${name}', version: '${version}', holders: 'every', config: z.strictObject({ ${SETTINGS}, ${settings} }),
      select: () => 0, reconcile() {}, ${LOSSES}
    })`
  return dirname(site.write(`${version}/index.ts`, code))
}

async function setup() {
  const { config, members, user } = (await a.client.call('role-show', { params: { name: 'till' } })).item
  return { config, members, user }
}

const first = release('1.0.0')
const config = { label: 'x', price: 5, smtp: { host: 'mail', port: 587 } }
const kept = { config, members: ['b'], user: 'nobody' }

t.test('a second role enable keeps the settings, account and nodes that it does not name', async t => {
  await a.run(`role enable ${first} --on b --user nobody --detach --set label=x --set price=5 --set smtp.host=mail`)
  await a.run(`role enable ${first} --detach --set smtp.port=587`)
  t.strictSame(await setup(), kept)
  await a.run(`role enable ${release('1.0.1')} --detach`)
  t.strictSame(await setup(), kept, 'also from another folder')
  const { source } = (await a.client.call('role-show', { params: { name: 'till' } })).item
  await a.client.call('role-enable', { body: { source, members: [], selector: '' } }, { deadlineMs: 60_000 })
  t.strictSame(await setup(), kept, 'also with the request of 0.1.8')
})

t.test('a disabled role gets its setup back', async t => {
  t.notMatch((await a.try('role disable till --yes')).stderr, 'forget')
  t.match(await a.try(`role enable ${first} --detach`), { code: 0, stderr: 'account and nodes that it had' })
  t.strictSame(await setup(), kept)
})

t.test('a role that gets a new name is refused without its account', async t => {
  const line = `role enable ${release('1.0.0', '', 'register')} --detach --set label=x`
  t.match(await a.try(line), { code: 6, stderr: /instead of nobody.*--accept unprotects:register/s })
  await a.run(`${line} --user nobody`)
  await a.run('role disable register --yes')
  release('1.0.0')
})

t.test('a reset or a file that drops the account is refused unless it is accepted', async t => {
  const file = site.write(
    'hivemind.yaml',
    `hivemind: 1\nroles:\n  till:\n    directory: ${first}\n    settings: { label: x }\n`
  )
  const reset = `role enable ${first} --reset --set label=x --detach`
  for (const line of [`${reset} --yes`, `${reset} --dry-run`, `apply -f ${file} --yes`, `plan -f ${file}`])
    t.match(await a.try(line), { code: 6, stderr: '--accept unprotects:till' }, line)
  t.strictSame(await setup(), kept)
  await a.run(`apply -f ${file} --yes --accept unprotects:till`)
  t.strictSame(await setup(), {
    config: { label: 'x', price: 1, smtp: { host: '', port: 25 } },
    members: [],
    user: null
  })
})

t.test('a rollback undoes the settings of its release, and keeps later changes', async t => {
  await a.run(`role update till ${release('2.0.0', 'tax: z.int().default(0)')} --set smtp.port=465 --set label=y`)
  await a.run('role update till --set price=7 --set tax=19 --set smtp.host=relay --set deny=["10.0.0.1"]')
  t.match(await a.try('role update till --rollback'), { code: 0, stderr: 'drops the setting tax=19' })
  t.strictSame((await setup()).config, { label: 'x', price: 7, deny: ['10.0.0.1'], smtp: { host: 'relay', port: 25 } })
})

t.test('the agent refuses new settings and a departure for the losses of the role', async t => {
  const params = { name: 'till' }
  const refusal = (name: string) => ({ code: 'HIVE_LOSS_REFUSED', details: { losses: [{ kind: 'opens', name }] } })
  await t.rejects(a.client.call('role-update', { params, body: { config: { label: 'x' } } }), refusal('till'))
  await a.run('role update till --unset deny --set label=guard --accept opens:till')
  await t.rejects(a.client.call('role-disable', { params, query: {} }), refusal('gate'))
  await t.rejects(a.client.call('role-update', { params, body: { nodes: { members: ['a'] } } }), refusal('gate'))
  await a.run('role update till --on a --yes --accept opens:gate')
})

t.test('a rollback keeps the protection that its release added, and undoes the rest', async t => {
  const before = (await setup()).config
  await a.run(`role update till ${release('3.0.0')} --set deny=["10.0.0.1"] --set price=8`)
  t.match(await a.try('role update till --rollback'), { code: 0, stderr: /keeps the setting deny.* admits everybody/ })
  t.strictSame((await setup()).config, { ...before, deny: ['10.0.0.1'] })
})

t.test('a rollback of settings alone keeps their protection too', async t => {
  await a.run(`role update till ${release('3.1.0')} --unset deny --accept opens:till`)
  const { config: earlier } = await setup()
  await a.run('role update till --set deny=["10.0.0.2"] --set price=9')
  const body = { config: earlier, rollback: true, dryRun: true }
  const { item } = await a.client.call('role-update', { params: { name: 'till' }, body }, { deadlineMs: 60_000 })
  t.strictSame(item.role.config, { ...earlier, deny: ['10.0.0.2'] })
})

t.test('an admin can change, roll back and disable a role that hangs', async t => {
  await a.run('role update till --set label=hang')
  const hasty = a.client.call('role-disable', { params: { name: 'till' }, query: {} }, { deadlineMs: 2_000 })
  await t.rejects(hasty, { code: 'HIVE_ROLE_UNCHECKED', details: { hint: /7 seconds/ } }, 'but not in a shorter time')
  await a.run('role enable', first, '--set', 'price=9', '--detach')
  t.match(await setup(), { config: { label: 'hang', price: 9 } })
  const body = { config: { label: 'x' }, rollback: true, dryRun: true }
  const { item } = await a.client.call('role-update', { params: { name: 'till' }, body }, { deadlineMs: 60_000 })
  t.notOk(item.role.config?.['deny'], 'a rollback goes on without its answer')
  await a.run('role disable till --yes')
  t.strictSame((await a.client.call('role-list')).items, [])
})

t.test('an admin can change, roll back and disable a role that crashes, and remove its node', async t => {
  const crashing = release('5.0.0')
  const crash = async (): Promise<void> => {
    site.write('crash', '')
    await a.run('role restart till --detach')
    await until('its crash', async () => JSON.stringify(await a.problems()).includes('exited with code 1'))
  }
  await a.run(`role enable ${first} --reset --on b --set label=guard`)
  await a.run(`role update till ${crashing}`)
  await crash()
  await a.run('role update till --rollback')
  t.match(await a.json('role show till'), { item: { version: '1.0.0' } })

  rmSync(site.path('crash'))
  await a.run(`role update till ${crashing}`)
  await crash()
  await a.run('role update till --on a,b --yes --detach')
  await a.run('node remove b --force --yes --reason broken')
  await a.run('role disable till --yes')
  t.strictSame((await a.client.call('role-list')).items, [])
})
