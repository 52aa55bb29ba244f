/**
 * A salvage leaves each file whole or lists it, with the real restic in both versions. restic 0.14 retries a short or
 * absent object for 45 seconds, so those cases need `SWEEP=all`, as do those with an S3 server.
 *
 * Roles: hypervisor.
 */
import { cpSync, existsSync, globSync, mkdtempSync, readFileSync, rmSync, statSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { run } from '@hivemind/system'
import { isDamaged, restic } from '@hivemind/system/restic'
import t from 'tap'
import { Repository } from '../../packages/roles/hypervisor/src/hypervisor/backups/repository.ts'
import { recordUnreadable } from '../../packages/roles/hypervisor/src/hypervisor/backups/salvage.ts'
import { salvageFiles } from '../../packages/roles/hypervisor/src/hypervisor/backups/volumes.ts'
import { pathIn } from '../../packages/roles/hypervisor/src/hypervisor/os/untrusted-paths.ts'
import { shell } from '../../packages/roles/hypervisor/test/support/odd-files.ts'
import { Cleanup } from '../rig/index.ts'
import { NEW_RESTIC } from '../rig/programs/damage.ts'
import { S3_KEYS, S3Server } from '../rig/programs/s3.ts'
import { flipByte, packsOf } from './packs.ts'

const isSweep = process.env['SWEEP'] === 'all'
const home = mkdtempSync(join(tmpdir(), 'hm-salvage-'))
const cleanup = new Cleanup()
cleanup.add(() => rmSync(home, { recursive: true }))
t.teardown(() => cleanup.run())

const accessTo = (repository: string) => ({ repository, password: 'right', keys: S3_KEYS })
const open = (place: string): Repository =>
  new Repository(JSON.stringify(accessTo(place)), {
    signal: new AbortController().signal,
    cacheDir: mkdtempSync(join(home, 'cache-')),
    advance: () => {}
  })
const original = join(home, 'repository')
const save = async (): Promise<string> =>
  (await open(original).save({ type: 'volume', name: 'v', directory: home, paths: ['volume', 'rest.tar', 'holes'] }))
    .snapshot

// Two backups, so that the large file has an object of its own, and the folder `old` is not in that of its parent.
await restic(accessTo(original), ['init'])
shell(
  `mkdir -p volume/data/old; head -c 50000 /dev/urandom > volume/data/old/a; : > volume/data/empty
  tar -cf rest.tar -T /dev/null; printf 'data/big\\0' > holes`,
  home
)
await save()
const [oldData = '', oldFolders = ''] = packsOf(original)
shell(`cd volume/data; head -c 4000000 /dev/urandom > big; ln big link; cp big "$(printf 'empty: \\377\\n*')"`, home)
const snapshot = await save()
const [bigData = ''] = packsOf(original)
const BIG = ['big', 'empty: \xff\n*', 'link']
const ALL = [...BIG, 'empty', 'old/a']

const CASES = [
  { title: 'a changed byte', object: bigData, harm: flipByte, lost: BIG, isRetried: false },
  {
    title: 'a changed folder',
    object: oldFolders,
    harm: (file: string) => flipByte(file, 30),
    lost: ['old/'],
    isRetried: false
  },
  {
    title: 'a short object',
    object: bigData,
    harm: (file: string) => truncateSync(file, 1_000_000),
    lost: BIG,
    isRetried: true
  },
  { title: 'an absent object', object: bigData, harm: rmSync, lost: BIG, isRetried: true },
  {
    title: 'an absent archive of sparse files',
    object: oldData,
    harm: rmSync,
    isRetried: true,
    lost: ['(large sparse files and unusual links, if it had any)', 'old/a']
  }
]

function copyRepository(): string {
  const copy = mkdtempSync(join(home, 'copy-'))
  cpSync(original, copy, { recursive: true })
  shell('chmod -R u+w .', copy)
  return copy
}

async function upload(folder: string, { repository }: S3Server): Promise<string> {
  const files = globSync(`${folder}/**`).filter(path => statSync(path).isFile())
  await run('curl', [
    '--silent',
    '--fail',
    '--aws-sigv4',
    'aws:amz:us-east-1:s3',
    '--user',
    Object.values(S3_KEYS).join(':'),
    '--header',
    'x-amz-content-sha256: UNSIGNED-PAYLOAD',
    ...files.flatMap(file => ['--upload-file', file, file.replace(home, repository.replace('s3:', ''))])
  ])
  return folder.replace(home, repository)
}

/** @returns what is listed, and the state of each file */
async function salvage(place: string): Promise<unknown> {
  const target = mkdtempSync(join(home, 'target-'))
  const lost = await salvageFiles(open(place), snapshot, target)
  const stateOf = (path: string): string =>
    !existsSync(pathIn(target, path))
      ? 'absent'
      : readFileSync(pathIn(target, path)).equals(readFileSync(pathIn(home, path)))
        ? 'whole'
        : 'wrong'
  return { lost, states: ALL.map(name => stateOf(`volume/data/${name}`)) }
}

const losing = (lost: readonly string[]): unknown => ({
  lost,
  states: ALL.map(name => (lost.some(path => name.startsWith(path)) ? 'absent' : 'whole'))
})

const servers = isSweep ? [undefined, await S3Server.create(cleanup)] : [undefined]
const { PATH } = process.env
for (const isNew of [false, true]) {
  const skip = isNew && !existsSync(NEW_RESTIC) && 'needs restic 0.18, which npm run test:long installs'
  t.test(
    `restic ${isNew ? '0.18' : 'of the system'} restores what is whole, and the rest is listed`,
    { skip },
    async t => {
      process.env['PATH'] = isNew ? `${dirname(NEW_RESTIC)}:${PATH}` : PATH
      const cases = CASES.filter(({ isRetried }) => isSweep || isNew || !isRetried)
      await Promise.all(
        servers.flatMap(server =>
          cases.map(async ({ title, object, harm, lost }) => {
            const copy = copyRepository()
            harm(object.replace(original, copy))
            const place = server === undefined ? copy : await upload(copy, server)
            t.strictSame(await salvage(place).catch(String), losing(lost), `${title} in ${place}`)
          })
        )
      )
    }
  )
}

t.test('without its index nothing is salvaged, and everything is once restic has rebuilt it', async t => {
  const copy = copyRepository()
  shell('rm index/*', copy)
  t.equal(await salvage(copy).catch(isDamaged), true)
  await restic(accessTo(copy), ['rebuild-index'])
  t.strictSame(await salvage(copy), losing([]))
})

t.test('a repository that is away is not damaged', async t => {
  t.equal(await salvage(join(home, 'unmounted')).catch(isDamaged), false)
})

t.test('the list has one line for any name, and its fact stays small', async t => {
  const { count, first, file } = recordUnreadable([...BIG, 'x'.repeat(3_000)], home)
  t.strictSame([count, first], [4, ['big', 'empty: \\xff\\x0a*', 'link']])
  t.equal(readFileSync(file, 'utf8'), `${first.join('\n')}\n${'x'.repeat(3_000)}\n`)
})
