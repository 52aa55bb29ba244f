/**
 * Goal: when a database cannot start, `problems` quotes its reason and ends with the backup that cures it. Only those
 * who may read its logs get that line. Method: PostgreSQL on one node loses its WAL; Chromium shows the console.
 *
 * Roles: backup, deployer, hypervisor, nginx.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { Laptop } from '../rig/clients/laptop.ts'
import { heading, photograph, show, Visitor } from '../rig/clients/visitor.ts'
import { databaseService, ENGINES, importImage, queriesOf } from '../rig/fixtures/database/engines.ts'
import { enterOwnNetwork, expectOk, unavailable, until } from '../rig/index.ts'
import { NO_BROWSER, openBrowser } from '../rig/programs/browser.ts'
import { applyFile, appSite, appsUnavailable } from '../rig/steps/applications.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs', 'psql')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()
// Chromium shares this network with the node, and aborts its requests whenever an address comes or goes. The port of
// the crashing replica would get a new link-local address with each restart.
writeFileSync('/proc/sys/net/ipv6/conf/default/addr_gen_mode', '1')

const APP = 'postgres'
const PANIC = /PANIC: +could not locate a valid checkpoint record/

const site = appSite({ t, own: 'a' })
const itemOf = async (line: string) => (await site.json(line)).item
const query = queriesOf(site)

const { client, dataDir } = await site.init('a')
await site.run('role enable hypervisor')
const { recoveryKey } = await itemOf('secret rotate')
const repository = site.path('repository')
await site.a.run('backup enable', repository, '--recovery-key-file', '-', { input: recoveryKey })
await importImage(site, APP)
const file = site.path('compose.yaml')
const volumes = { data: { 'x-hivemind': { backup: 'daily', size: '256M' } } }
writeFileSync(file, JSON.stringify({ name: APP, services: { db: databaseService(APP) }, volumes }))
expectOk(await applyFile(site, file, ['--yes']))
await query(APP, 'CREATE TABLE orders AS SELECT 1 AS id')
await site.run(`app backup ${APP}`)
await query(APP, 'INSERT INTO orders VALUES (2)')
const loss = `cd ${ENGINES[APP].path}; read pid < postmaster.pid; rm pg_wal/0*; kill -QUIT $pid`
await site.a.try(`app exec ${APP} db -- sh -c`, loss)
await until('the problem', async () => /guest-fails/.test(await site.run('problems')))

t.test('problems begins with the PANIC, and its advice ends with the backup', async t => {
  const [, cause, advice] = (await site.run('problems')).split('\n')
  await until('the missing replica', async () => /replicas-missing/.test(await site.run('problems')))
  t.match(cause, new RegExp(`exit code 1.*; it logs: .*${PANIC.source}$`))
  t.match(advice, /^ +\S+ Read its output /, 'a first release has no rollback')
  t.match(
    advice,
    /the latest backup, which is [\w ]+ old, and lose what was written to the volume data since then: hivemind [^,]+$/
  )
  t.match(await site.run(`why app/${APP}`), new RegExp(`logs: .*${PANIC.source}\n(.*\n)*.*restore the latest backup`))
})

t.test('the cluster itself neither reports nor stores the line', async t => {
  const reported = [
    await client.call('problem-list'),
    await client.call('status'),
    await client.call('log-search', { query: {} })
  ]
  t.notMatch(JSON.stringify(reported), PANIC)
  t.notMatch(readFileSync(join(dataDir, 'agent.log'), 'utf8'), PANIC)
})

t.test('a token gets the line only if it may read the logs, and no error otherwise', async t => {
  const problemsOf = async (name: string, rights: string): Promise<string> => {
    const laptop = new Laptop(site)
    await laptop.signIn([name, ...rights.split(' ')])
    const { stdout, stderr } = expectOk(await laptop.run(['problems']))
    t.equal(stderr, '')
    return stdout
  }
  const viewer = await problemsOf('viewer', '--permission viewer')
  t.match(viewer, /\[needs an operator\] If its data is damaged/)
  t.notMatch(viewer, PANIC)
  t.match(await problemsOf('own', `--permission deployer --accept unprotects:nodes --apps ${APP}`), PANIC)
  t.equal(
    await problemsOf('other', '--permission deployer --accept unprotects:nodes --apps blog'),
    'no problems in blog\n'
  )
})

t.test('the console quotes the line, and links to the logs', { skip: NO_BROWSER }, async t => {
  const { url } = (
    await client.call('https-set', { body: { on: true, listen: '127.0.0.1:0' } }, { deadlineMs: 60_000 })
  ).item
  const browser = await openBrowser()
  t.teardown(async () => await browser.close())
  const problemFor = async (permission: string) => {
    const { link } = await itemOf(`person add ${permission}-1 --permission ${permission}`)
    const page = await (await Visitor.of(browser)).open(`${url}/${new URL(link).hash}`)
    await heading(page, 'Overview').waitFor()
    await show(page, 'problems')
    const problem = page.locator('.problem', { hasText: 'restore the latest backup' })
    await problem.waitFor()
    return problem
  }
  t.notMatch(await (await problemFor('viewer')).textContent(), PANIC)
  const problem = await problemFor('operator')
  await problem.getByText(PANIC).waitFor()
  await photograph(problem.page(), 'lost-wal')
  t.notMatch(await problem.page().getByRole('main').textContent(), 'hivemind app logs')
  await problem.getByRole('link', { name: /^logs of postgres\.db\./ }).click()
  await problem.page().locator('pre').getByText(PANIC).waitFor()
})

t.test('the printed commands cure it, although a later backup has the damage', async t => {
  await site.run(`app backup ${APP}`)
  const { items } = await site.json('problems')
  const { steps } = items.find(({ type }: { type: string }) => type === 'guest-fails')
  t.match(steps.at(-1).text, 'the last backup from before this problem')
  t.match(await site.run(steps[0].command.slice(1)), PANIC)
  await site.run(steps.at(-1).command.slice(1), '--yes')
  t.equal(await query(APP, 'SELECT id FROM orders'), '1')
  await until('the end of the problem', async () => !(await site.run('problems')).includes('critical'))
})
