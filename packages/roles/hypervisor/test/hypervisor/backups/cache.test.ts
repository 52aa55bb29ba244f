/** The cache of restic does not grow with the number of backups. */
import { globSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { pruneCachedSnapshots } from '../../../src/hypervisor/backups/cache.ts'

t.test('only old snapshots leave the cache', async t => {
  const files = { ab: { old: '', recent: '' } }
  const cacheDir = t.testdir({ boot: { repository: { snapshots: files, index: structuredClone(files) } } })
  const cwd = join(cacheDir, 'boot', 'repository')
  for (const name of globSync('*/*/old', { cwd })) utimesSync(join(cwd, name), 0, 0)
  await pruneCachedSnapshots(cacheDir, Date.now())
  t.strictSame(globSync('*/*/*', { cwd }).sort(), ['index/ab/old', 'index/ab/recent', 'snapshots/ab/recent'])
})

t.test('a cache that does not exist is no error', async t => {
  await t.resolves(pruneCachedSnapshots(join(t.testdir(), 'absent'), Date.now()))
})
