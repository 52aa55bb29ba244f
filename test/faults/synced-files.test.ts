/**
 * Goal: small files that must last are on the disk when their call returns. Method: the power of a file system is cut
 * right after the call. It is XFS, because ext4 forgives a rename without a sync.
 */
import { existsSync, mkdtempSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { openRestoreTarget } from '../../packages/node/agent/src/backup/restore.ts'
import { writeHttpsSettings } from '../../packages/node/agent/src/http/listeners/https-settings.ts'
import { DataDirectory } from '../../packages/node/agent/src/storage/data-directory.ts'
import { clearQuarantine, readQuarantine, writeQuarantine } from '../../packages/node/agent/src/storage/rejoin.ts'
import { Directories } from '../../packages/roles/hypervisor/src/hypervisor/os/directories.ts'
import { HostKey } from '../../packages/roles/ssh-proxy/src/ssh-proxy/sshd/host-key.ts'
import { lastRunsOf } from '../../packages/sdk/role/src/runner/timers/last-runs.ts'
import { Image, imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { Cleanup, unavailable } from '../rig/index.ts'

const cleanup = new Cleanup()
t.teardown(() => cleanup.run())

t.test('after a power cut', { skip: imagesUnavailable('xfs') || unavailable('ssh-keygen') }, async t => {
  const image = new Image(cleanup, 'xfs', 320)
  const newDirectory = (): string => mkdtempSync(join(image.path, 'case-'))
  const cutPower = (): void => {
    image.cutPower()
    image.restore()
  }

  await t.test('a restored data directory has its files', async t => {
    for (const name of ['.', 'new/data']) {
      const target = openRestoreTarget(join(newDirectory(), name))
      new DataDirectory(target.temporary).writeFile('agent.json', '{}')
      target.finish()
      cutPower()
      t.equal(readFileSync(join(target.path, 'agent.json'), 'utf8'), '{}')
    }
  })

  await t.test('a closed HTTPS port stays closed', async t => {
    const directory = new DataDirectory(newDirectory())
    directory.writeFile('https.json', '{}')
    writeHttpsSettings(directory, null)
    cutPower()
    t.notOk(existsSync(directory.file('https.json')))
  })

  await t.test('a quarantine that was lifted does not return', async t => {
    const directory = new DataDirectory(newDirectory())
    writeQuarantine(directory, { code: 'HIVE_LOG_DIVERGED', message: 'its log differs' })
    clearQuarantine(directory)
    cutPower()
    t.equal(readQuarantine(directory), null)
  })

  await t.test('a new storage on its own disk does not count as unmounted', async t => {
    const home = t.testdir()
    const storage = join(newDirectory(), 'guests')
    new Directories(home).use(storage)
    cutPower()
    t.doesNotThrow(() => new Directories(home).use(storage))
  })

  await t.test('a schedule knows its last run', async t => {
    const runs = lastRunsOf({ name: 'report', holders: 'every' }, newDirectory())
    await runs.write('daily', 1_000, undefined as never)
    cutPower()
    t.equal(await runs.read('daily', undefined as never), 1_000)
  })

  await t.test('an ssh proxy keeps the host key that it has generated', async t => {
    const before = process.cwd()
    const directory = newDirectory()
    const unknown = Object.assign(new Error('there is no such secret'), { code: 'HIVE_SECRET_UNKNOWN' })
    process.chdir(directory)
    await new HostKey()
      .write({
        secret: async () => {
          throw unknown
        }
      })
      .finally(() => process.chdir(before))
    const key = readFileSync(join(directory, 'host_key'), 'utf8')
    cutPower()
    t.equal(readFileSync(join(directory, 'host_key'), 'utf8'), key)
  })
})
