/** Neither a costly hash nor a long password lets the logins of one site take the workers of all. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { rmSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { findCostlyHashes, writeUserFiles } from '../../src/secrets/user-files.ts'
import { type Answer, Nginx, route, skip } from '../nginx.ts'

/** These are hashes of the password `right`. */
const COSTLY = '$2y$12$abcdefghijklmnopqrstuu3ZNTWactmkRXVB8K.1w4IlxX.O8lI12'
const EXCESSIVE = [
  '$2y$15$abcdefghijklmnopqrstuu5sP5wC.m3/aNr27GJdh9NoEOJ/EHLaS',
  '$5$rounds=1000001$salt$mYbANShze0BiyUgAzrfwx/rRg4MaYA9c2wx2pSSt9/D',
  '$6$rounds=1000001$salt$qOM6jgoV/lkPApLNcFKpWf2yPldWA9s9FpeGYYgffu.OuMtz3Na.4CNmeZQHrzQeABkB9d3lKXL5NYsLQzekW.',
  '$y$jET$salt$ggMbmNMQz6k0vLZWVYulPXNZCf/CSQEX/neway5lFk/',
  '$y$j9T/7$salt$KJusSAW1qRQtpCUuybL4bzgrY9iHeLSe9CqAPR/dltA'
]

const sha1 = (password: string): string => `{SHA}${createHash('sha1').update(password).digest('base64')}`

t.test('nginx limits the work for passwords', { skip }, async t => {
  const nginx = new Nginx({}, config => config.replace('worker_processes auto', 'worker_processes 1'))
  t.teardown(async () => await nginx.stop())
  const preview = route('preview', '/', 'service:app', { auth: 'nginx.preview' })
  const routes = [
    route('staff', '/', 'service:app', { auth: 'nginx.staff' }),
    route('shop', '/', 'service:app'),
    route('either', '/', 'service:app', { auth: 'nginx.preview', directives: ['satisfy any', 'deny all'] }),
    route('closed', '/', 'service:app', { auth: 'nginx.preview', allow: ['192.0.2.0/24'] }),
    route('preview', '/staff', 'service:app', { auth: 'nginx.staff' }),
    route('preview', '/detour', 'service:detour', { auth: 'nginx.preview' }),
    preview
  ]
  await nginx.start(routes)
  const detour = await nginx.serve('detour', (_, answer) => answer.setHeader('x-accel-redirect', '/staff').end())
  await nginx.putInstances({ 'service:app': [await nginx.serve('app')], 'service:detour': [detour] })
  const staff = `bob:${execFileSync('openssl', ['passwd', '-6', 'right'])}`
  const setUsers = async (...lines: readonly string[]): Promise<unknown> =>
    await writeUserFiles({
      view: { routes },
      again: () => {},
      secret: async name => (name === preview.auth ? lines.join('\n') : staff)
    })
  const logIn = async (login: string, host = 'preview', path = '/'): Promise<Answer> =>
    await nginx.ask(host, path, { headers: { authorization: `Basic ${btoa(login)}` } })
  const statusOf = async (login: string, host?: string): Promise<number> => (await logIn(login, host)).status

  await t.test('a wrong password is not remembered, even as the first request of a worker', async t => {
    await setUsers(staff)
    t.same([await statusOf('bob:wrong'), await statusOf('bob:wrong')], [401, 401])
  })

  await t.test('a password may have 256 bytes', async t => {
    for (const name of ['a', 'an', 'ann'])
      for (const [bytes, status] of [
        [256, 200],
        [257, 401]
      ] as const) {
        const password = 'x'.repeat(bytes)
        await setUsers(`${name}:${sha1(password)}`)
        t.equal(await statusOf(`${name}:${password}`), status)
      }
    t.equal((await logIn(`ann:${'x'.repeat(20_000)}`)).headers['www-authenticate'], 'Basic realm="Restricted"')
  })

  await t.test('an excessive hash of any kind locks only its user out', async t => {
    for (const hash of EXCESSIVE) {
      await setUsers(`ann:${hash}`, `ann:${sha1('right')}`, staff)
      t.same([await statusOf('ann:right'), await statusOf('bob:right')], [401, 200], hash)
    }
  })

  await t.test('it does so too in a file that stays because the secret is invalid', async t => {
    writeFileSync('users/nginx.preview', `ann:${EXCESSIVE[0]}\neve:${COSTLY}\n`)
    await setUsers('invalid')
    t.same([await statusOf('ann:right'), await statusOf('eve:right')], [401, 200])
    t.strictSame(findCostlyHashes({ routes }), [{ secret: preview.auth, route: preview.name, costly: 1, locked: 1 }])
  })

  await t.test('the requests of a page with an ordinary hash all pass', async t => {
    const statuses = await Promise.all(Array.from({ length: 50 }, async () => await statusOf('bob:right', 'staff')))
    t.same([...new Set(statuses)], [200])
  })

  await t.test('so do those with a costly hash', async t => {
    await setUsers(`eve:${COSTLY}`)
    const statuses = await Promise.all(Array.from({ length: 40 }, async () => await statusOf('eve:right')))
    t.same([...new Set(statuses)], [200])
  })

  await t.test('a remembered login opens nothing else', async t => {
    await setUsers(`ann:${sha1('right')}`)
    t.same([await statusOf('ann:right'), await statusOf('ann:right', 'either')], [200, 200])
    for (const host of ['either', 'preview', 'preview'])
      for (const login of ['ann:wrong', 'eve:right']) t.equal(await statusOf(login, host), 401, `${login} at ${host}`)
    t.equal((await nginx.ask('preview', '/')).headers['www-authenticate'], 'Basic realm="Restricted"')
    t.same([await statusOf('ann:right', 'staff'), await statusOf('ann:right', 'closed')], [401, 403])
    t.equal((await logIn('ann:right', 'preview', '/detour')).status, 401)
  })

  await t.test('a remembered login ends with its password or its file', async t => {
    await setUsers(`ann:${sha1('new')}`)
    t.same([await statusOf('ann:right'), await statusOf('ann:new')], [401, 200])
    rmSync('users/nginx.preview')
    t.equal(await statusOf('ann:new'), 403)
  })

  await t.test('other sites answer while costly logins wait, and too many of these get status 429', async t => {
    await setUsers(`ann:${COSTLY}`)
    const statuses: number[] = []
    const logins = Array.from({ length: 60 }, async () => statuses.push(await statusOf('ann:wrong')))
    await Promise.race(logins)
    t.same([(await nginx.ask('shop', '/')).status, await statusOf('bob:right', 'staff')], [200, 200])
    t.ok(statuses.length < logins.length / 2, 'they have overtaken most logins')
    await Promise.all(logins)
    t.same([...new Set(statuses)].sort(), [401, 429])
    t.equal(await statusOf('ann:right'), 200)
  })
})
