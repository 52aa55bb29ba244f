/** What nginx keeps in its cache, and what is purged from it. */
import type { Purge } from '@hivemind/contracts'
import t from 'tap'
import { addPurge, pathsOverlap, purgePattern } from '../../src/control/cache-purge.ts'
import { FILES } from '../../src/files.ts'
import { Nginx, route, skip } from '../nginx.ts'

t.test('the last purge of a path counts, and few are remembered', async t => {
  const paths = ['/img/a', '/img/b', '/img', '/x/*/y', '/x/1/y']
  const purges = paths.reduce<readonly Purge[]>((before, path) => addPurge(before, path), [])
  t.same(purges, [
    { path: '/img', number: 3 },
    { path: '/x/*/y', number: 4 },
    { path: '/x/1/y', number: 5 }
  ])
  const many = Array.from({ length: 33 }, (_, at) => `/${at}`).reduce<readonly Purge[]>(addPurge, [])
  t.same(many, [{ path: '/', number: 33 }])
  t.ok(['/img', '/img/a'].every(path => new RegExp(purgePattern('/img')).test(path)))
  t.notOk(new RegExp(purgePattern('/img')).test('/imgs'))
  t.same(
    [pathsOverlap('/img', '/img/a'), pathsOverlap('/', '/a'), pathsOverlap('/*/a', '/b'), pathsOverlap('/a', '/b')],
    [true, true, true, false]
  )
})

t.test('answers are kept and purged', { skip }, async t => {
  const nginx = new Nginx()
  t.teardown(async () => await nginx.stop())
  let count = 0
  const instance = await nginx.serve('one', (asked, answer) => {
    const { searchParams } = new URL(asked.url ?? '', 'http://x')
    for (const [name, value] of searchParams) answer.appendHeader(name, value)
    setTimeout(() => answer.end(`${++count}`), 20)
  })
  const cached = route('x.test', '/', 'service:api', { cache: '10m' })
  await nginx.start([cached])
  const pools = { 'service:api': [instance] }
  await nginx.putInstances(pools)
  const ask = async (path: string, headers: Readonly<Record<string, string>> = {}): Promise<string> => {
    const answer = await nginx.ask('x.test', path, { headers })
    return `${answer.headers['x-cache']} ${answer.text}`
  }

  await t.test('concurrent requests for one URL share one request to the instance', async t => {
    const answers = await Promise.all(Array.from({ length: 20 }, async () => await ask('/a')))
    t.same(new Set(answers), new Set(['MISS 1', 'HIT 1']))
    t.equal(await ask('/a?b'), 'MISS 2')
  })

  await t.test('personal and uncacheable answers are not cached', async t => {
    const personal: ReadonlyArray<readonly [path: string, headers?: Readonly<Record<string, string>>]> = [
      ['/cookie?set-cookie=a'],
      ['/private?cache-control=private'],
      ['/no-store?cache-control=no-store'],
      ['/authorization', { authorization: 'x' }],
      ['/session', { cookie: 'session=1' }]
    ]
    for (const [path, headers] of personal) {
      const texts = [await ask(path, headers), await ask(path, headers), await ask(path, headers)]
      t.equal(new Set(texts.map(text => text.split(' ')[1])).size, 3, path)
    }
    t.match(await ask('/authorization'), /^MISS/)
    const kept = '/kept?cache-control=public,max-age%3D60'
    t.match([await ask(kept, { cookie: 'session=1' }), await ask(kept)], [/^MISS/, /^HIT/])
    const sticky = { cookie: 'hive_0123abcd=0123456789abcdef' }
    t.match([await ask('/sticky', sticky), await ask('/sticky')], [/^MISS/, /^HIT/])
  })

  await t.test('the answer to a request with a personal header is shared only if it says "public"', async t => {
    const answers = [
      '',
      'cache-control=must-revalidate',
      'cache-control=max-age%3D60',
      'cache-control=max-age%3D60,x-public',
      'expires=Fri,+01+Jan+2100+00:00:00+GMT',
      'cache-control=public&vary=cookie,x-api-key,remote-user&vary=origin'
    ]
    for (const name of ['cookie', 'x-api-key', 'remote-user']) {
      for (const query of answers) {
        const path = `/${name}?${query}`
        const texts = [await ask(path, { [name]: 'a=ann' }), await ask(path, { [name]: 'a=bob' }), await ask(path)]
        t.equal(new Set(texts.map(text => text.split(' ')[1])).size, 3, path)
      }
    }
    const shared = '/shared?cache-control=s-maxage%3D60&vary=Accept-Encoding'
    t.match([await ask(shared, { 'x-api-key': 'ann' }), await ask(shared, { 'x-api-key': 'bob' })], [/^MISS/, /^HIT/])
  })

  await t.test('the answer to a browser without cookies is kept, also after one with cookies', async t => {
    const browser = {
      'user-agent': 'Mozilla/5.0',
      accept: '*/*',
      'accept-encoding': 'gzip',
      'accept-language': 'en',
      referer: 'http://x.test/',
      'sec-fetch-mode': 'no-cors',
      'sec-ch-ua-mobile': '?0',
      priority: 'u=2'
    }
    await ask('/logo', { ...browser, cookie: 'session=1' })
    const [, text] = (await ask('/logo', browser)).split(' ')
    t.equal(await ask('/logo', browser), `HIT ${text}`)
  })

  await t.test('answers that cannot be kept do not wait for each other', async t => {
    const startedAt = performance.now()
    await Promise.all(Array.from({ length: 20 }, async () => await ask('/private?cache-control=private')))
    t.ok(performance.now() - startedAt < 500, `${performance.now() - startedAt} ms`)
  })

  await t.test('a purge concerns a path and all below it', async t => {
    const before = await Promise.all(['/img/a?1', '/img%2Fb', '/imgs'].map(async path => await ask(path)))
    const purges = { [cached.id]: [{ pattern: purgePattern('/img'), number: 1 }] }
    const body = JSON.stringify({ writer: 2, index: 1, pools, purges })
    t.equal((await nginx.ask('', '/instances', { socket: FILES.control, method: 'PUT', body })).status, 200)
    t.match([await ask('/img/a?1'), await ask('/img%2Fb'), await ask('/imgs')], [/^MISS/, /^MISS/, /^HIT/], `${before}`)
  })

  await t.test('an old answer is used when there is no instance', async t => {
    const path = '/old?cache-control=max-age%3D1'
    const [, first] = (await ask(path)).split(' ')
    const body = JSON.stringify({ writer: 3, index: 1, pools: { 'service:api': [] } })
    await nginx.ask('', '/instances', { socket: FILES.control, method: 'PUT', body })
    let answer = ''
    while (!answer.startsWith('STALE')) answer = await ask(path)
    t.equal(answer, `STALE ${first}`)
    t.equal((await nginx.ask('x.test', '/none')).status, 503)
  })
})
