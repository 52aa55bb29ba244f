/** Goal: a replica reports the files that it has written into a copy of its project, but not its caches. */
import t from 'tap'
import { hasData } from '../../../src/hypervisor/drivers/container/mounts/written-copies.ts'

const CACHES = { __pycache__: { 'app.cpython-313.pyc.123': 'x' }, 'old.pyc': 'x', '.cache': { index: 'x' } }

t.test('the caches of a large project are no data', async t => {
  const packages = Array.from({ length: 100 }, (_, index) => [index, structuredClone(CACHES)])
  t.equal(hasData(t.testdir(Object.fromEntries(packages))), false)
})

t.test('a file beside caches is data', async t => {
  t.equal(hasData(t.testdir({ ...CACHES, uploads: { 'photo.cache': 'x' } })), true)
})
