/**
 * Goal: a configuration file is refused for its losses before anything is written, and passes with the printed option.
 * Method: one agent, and files that leave out a protection.
 *
 * Roles: nginx, ssh-proxy.
 */
import t from 'tap'
import { type CommandResult, expectOk, freePort, Site, unavailable } from '../rig/index.ts'

const skip = unavailable('nginx')
const site = new Site({ t, timeout: '120s' })
t.teardown(async () => await site.stopProcesses())
const { client } = await site.init('a')
const OFFICE = { to: ['service:shop'], allow: ['192.0.2.0/24'] }
const OPEN = { to: ['service:shop'] }

async function run(verb: string, sections: object, ...more: readonly string[]): Promise<CommandResult> {
  const text = JSON.stringify({ hivemind: 1, source: 'main', ...sections })
  return await site.a.try([verb, '-f', site.write('hivemind.yaml', text), ...more])
}

const optionIn = ({ stderr }: CommandResult): string => /--accept ([\w:/.,]+)/.exec(stderr)?.[1] ?? stderr

const versionsOf = async (kind: string): Promise<readonly number[]> =>
  (await client.call('resource-list', { query: { kind } })).items.map(({ version }) => version)

t.test('one word accepts the losses of 2,000 users', async t => {
  const usersWith = (fields: object) =>
    Object.fromEntries(Array.from({ length: 2_000 }, (_, index) => [`u${index}`, fields]))
  expectOk(await run('apply', { roles: { accounts: {} }, users: usersWith({ quota: '1GB/day' }) }))
  const before = await versionsOf('user')
  const file = { users: { ...usersWith({}), eve: {} } }
  for (const [verb = '', ...more] of [['plan'], ['apply', '--yes'], ['apply', '-o', 'json']]) {
    const result = await run(verb, file, ...more)
    t.strictSame([result.code, optionIn(result)], [6, 'unprotects:main'], [verb, ...more].join(' '))
  }
  t.strictSame(await versionsOf('user'), before)
  t.match(await run('apply', file, '--accept', 'unprotects:main'), { code: 0, stdout: /1 created, 2000 changed/ })
})

t.test('a new protected site may have an open path', { skip }, async t => {
  const settings = { address: '127.0.0.1', port: await freePort(), httpsPort: await freePort() }
  const routes = { 'a.test': OFFICE, 'a.test/public': OPEN, 'b.test': { to: ['service:b'] }, 'b.test/admin': OFFICE }
  t.match(await run('apply', { roles: { nginx: { settings } }, routes }), { code: 0, stdout: /5 created/ })
})

t.test('the losses of all sections are refused together', { skip }, async t => {
  await site.a.run('user disable eve')
  const before = await versionsOf('route')
  const file = { routes: { 'a.test': OPEN, 'c.test': { to: ['service:c'] } }, users: { eve: { enabled: true } } }
  const refused = await run('apply', file, '--yes')
  t.strictSame([refused.code, optionIn(refused)], [6, 'opens:a.test,opens:user/eve'])
  t.strictSame(await versionsOf('route'), before)
  t.match(await run('apply', file, '--accept', optionIn(refused)), { code: 0, stdout: /1 created, 2 changed/ })
})

t.test('the route of a protected path is not removed below an open one', { skip }, async t => {
  const refused = await site.a.try('route remove b.test/admin --yes')
  t.strictSame([refused.code, optionIn(refused)], [6, 'opens:b.test/admin'])
})

t.test('a loss that shows only after the roles were written gives exit code 10', async t => {
  await site.a.run('user disable eve')
  await site.a.run('role disable accounts --yes')
  const refused = await run('apply', { roles: { accounts: {} }, users: { eve: { enabled: true } } })
  t.strictSame([refused.code, optionIn(refused)], [10, 'opens:user/eve'])
})
