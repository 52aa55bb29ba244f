/**
 * Goal: whichever object of a repository is changed, shortened or removed, reading back finds it, and the printed
 * remedy leads to a whole backup. Method: the cluster's own repository on a real S3 server, with both releases of
 * restic, whose caches are warm. `SWEEP=all` tries every case.
 *
 * Roles: backup.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { clusterAccess, listSnapshots, restic } from '@hivemind/system/restic'
import t from 'tap'
import { Cleanup, expectOk, Site, unavailable } from '../rig/index.ts'
import {
  damage,
  HARMS,
  newResticUnavailable,
  OBJECTS,
  RESTICS,
  resticSwitch,
  withPrograms
} from '../rig/programs/damage.ts'
import { S3_KEYS, S3Server, s3Unavailable } from '../rig/programs/s3.ts'

const skip = unavailable('restic') || s3Unavailable() || newResticUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const CASES =
  process.env['SWEEP'] === 'all'
    ? RESTICS.flatMap(which => OBJECTS.flatMap(type => HARMS.map(harm => [which, type, harm] as const)))
    : ([
        ['of the system', 'config', 'removed'],
        ['0.18', 'tree', 'changed']
      ] as const)

const cleanup = new Cleanup()
t.teardown(() => site.stop().finally(() => cleanup.run()))
const s3 = await S3Server.create(cleanup)
const programs = join(s3.directory, 'bin')
const useRestic = resticSwitch(programs)
const site = new Site({ each: () => ({ prefix: withPrograms(programs) }) })

await site.init('a')
const { recoveryKey } = (await site.a.json('secret rotate')).item
const keyFile = join(s3.directory, 'recovery.key')
writeFileSync(keyFile, recoveryKey, { mode: 0o600 })
const place = [s3.repository, '--keys-file', s3.keysFile, '--recovery-key-file', keyFile]
await site.a.run('backup enable', ...place)

const accessOf = (generation: number) =>
  clusterAccess({ location: s3.repository, keys: S3_KEYS }, recoveryKey, generation)

for (const which of RESTICS) {
  t.test(`restic ${which} names a wrong key or bucket within seconds`, async t => {
    useRestic(which)
    const list = (wrong: object) => listSnapshots({ ...accessOf(1), ...wrong }, { signal: AbortSignal.timeout(20_000) })
    for (const name of Object.keys(S3_KEYS))
      await t.rejects(list({ keys: { ...S3_KEYS, [name]: 'wrong' } }), /the server rejected the access keys/)
    await t.rejects(list({ repository: `${s3.repository}-other` }), /bucket does not exist/)
  })
}

for (const [index, [which, type, harm]] of CASES.entries()) {
  t.test(`restic ${which} finds and overcomes a ${harm} object of the type ${type}`, async t => {
    useRestic(which)
    await damage(accessOf(index + 1), type, harm)
    t.match(await site.a.try('backup verify --read-back'), {
      code: 1,
      stdout: /^cluster is damaged: .*\n.*: hivemind backup repair cluster\n$/
    })
    await site.a.run('backup repair cluster')
    await restic(accessOf(index + 2), [
      'restore',
      '--no-lock',
      '--verify',
      'latest',
      '--target',
      join(s3.directory, 'out')
    ])
  })
}

t.test('backup restore takes the newest backup of the repaired repository', async t => {
  t.equal(await site.a.run('backup verify --read-back'), 'cluster is whole\n')
  const [newest] = JSON.parse(await restic(accessOf(CASES.length + 1), ['snapshots', '--json', '--no-lock', 'latest']))
  t.match(newest.program_version, /^restic 0\.18\./, 'the agent has followed the switch')
  const { address } = await site.add('b')
  const { stderr } = expectOk(
    await site.b.try('backup restore', ...place, '--name', 'b', '--listen', address, '--paused')
  )
  await site.b.try('agent stop')
  t.match(stderr, `recovery key is from ${new Date(newest.time).toISOString()}`)
})

t.test('an outage is no damage', async t => {
  await s3.kill()
  for (const which of RESTICS) {
    useRestic(which)
    t.match(await site.a.try('backup verify --read-back'), {
      code: 1,
      stdout: /^cluster could not be read: .*connection refused/
    })
  }
})
