/** Goal: a replica's data outside volumes is told from its logs and caches, and is kept after its removal. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { hasData } from '../../../src/hypervisor/drivers/container/mounts/written-files.ts'
import { checkFloor, KeptFiles } from '../../../src/hypervisor/guests/written/kept-files.ts'
import { keptFilesProblem } from '../../../src/hypervisor/problems.ts'

const COPY = { kind: 'copy', path: '/app' } as const
const CACHES = { __pycache__: { 'app.cpython-313.pyc.123': 'x' }, 'old.pyc': 'x', '.cache': { index: 'x' } }
const LOGS = { 'a.log': 'x', 'a.pid': 'x', 'a.lock': 'x', var: { log: { a: 'x' }, tmp: { a: 'x' }, cache: { a: 'x' } } }

t.test('the caches of a large project are no data', async t => {
  const packages = Array.from({ length: 100 }, (_, index) => [index, structuredClone(CACHES)])
  t.equal(hasData(t.testdir(Object.fromEntries(packages)), COPY), false)
})

t.test('a file beside caches is data', async t => {
  t.equal(hasData(t.testdir({ ...CACHES, uploads: { 'photo.cache': 'x' } }), COPY), true)
})

t.test('logs, locks and temporary folders are no data in a copy, but are in a VOLUME', async t => {
  const root = t.testdir(LOGS)
  t.equal(hasData(root, COPY), false)
  t.equal(hasData(root, { ...COPY, kind: 'image-volume' }), true)
})

t.test('a copy that is itself a folder of logs has no data, unlike a file of that name', async t => {
  const root = t.testdir({ log: 'x' })
  t.equal(hasData(root, { ...COPY, path: '/app/logs' }), false)
  t.equal(hasData(root, COPY), true)
})

t.test('without an overlay, only files that are newer than the disk are data', async t => {
  t.equal(hasData(t.testdir({ old: 'x' }), COPY, Date.now() + 60_000), false)
})

const { signal } = new AbortController()
const replica = (id: string) => ({ application: 'shop', service: 'web', name: 'shop.web.1.1', id })

t.test('the files of a later replica do not replace those of an earlier one, and all expire', async t => {
  const root = t.testdir({ first: { db: 'orders' }, second: { db: 'empty' } })
  let keepMs = 60_000
  const kept = new KeptFiles(
    () => join(root, 'kept'),
    () => keepMs
  )
  for (const id of ['first', 'second', 'second'])
    await kept.add(replica(id), [{ path: '/data', source: join(root, id) }], signal)
  await kept.prune()
  t.match(kept.list(), { length: 1, 0: { paths: ['/data'], replicas: 2, directory: join(root, 'kept/shop_web') } })
  t.strictSame(kept.lossNames(), ['shop/web:/data'])
  const files = globSync(join(root, 'kept/shop_web/*/1_data/db')).sort()
  t.strictSame(
    files.map(path => readFileSync(path, 'utf8')),
    ['orders', 'empty']
  )
  keepMs = -60_000
  await kept.prune()
  t.strictSame([kept.list(), globSync(join(root, 'kept/*'))], [[], []])
})

t.test('a service that is replaced again and again keeps its largest folders', async t => {
  const root = t.testdir({ large: { db: 'x'.repeat(100_000) }, small: { db: 'x' } })
  const kept = new KeptFiles(
    () => join(root, 'kept'),
    () => 60_000
  )
  for (let count = 0; count < 18; count++)
    await kept.add(
      replica(`R${count}`),
      [{ path: '/data', source: join(root, count === 0 ? 'large' : 'small') }],
      signal
    )
  t.equal(kept.list()[0]?.replicas, 16)
  t.match(kept.list().map(one => keptFilesProblem(one, 'a').cause)[0], /deletes the smallest folder$/)
  t.equal(globSync(join(root, 'kept/shop_web/*_R0')).length, 1)
})

t.test('nothing is copied while the size is unknown', async t => {
  const root = t.testdir()
  const kept = new KeptFiles(
    () => join(root, 'kept'),
    () => 60_000
  )
  await t.rejects(kept.add(replica('R'), [{ path: '/data', source: join(root, 'missing') }], signal), /\bdu\b/)
})

t.test('a copy leaves the floor of the disk free', async t => {
  const disk = { bsize: 2 ** 30, blocks: 40, bavail: 5 }
  t.doesNotThrow(() => checkFloor(disk, 2 ** 30))
  t.throws(() => checkFloor(disk, 2 ** 30 + 1), /too little free space/)
})
