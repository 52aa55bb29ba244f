/** Goal: a build gets its processor, caches and secrets. Method: the real buildah, with a store of its own. */
import { execFileSync } from 'node:child_process'
import { chmodSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Context } from '@hivemind/command'
import { goArchitecture } from '@hivemind/contracts'
import { findProgram } from '@hivemind/system'
import t from 'tap'
import { argumentsOf, type BuildJob, buildImage, saveImage } from '../../src/client/images/builder.ts'

const OWN = goArchitecture(process.arch)
const OTHER = OWN === 'amd64' ? 'arm64' : 'amd64'
const skip =
  (process.getuid?.() !== 0 || !findProgram('buildah', process.env['PATH'] ?? '')) && 'needs buildah and root'

const jobOf = (work: string, architecture: string | undefined, more: Partial<BuildJob['build']> = {}): BuildJob => ({
  app: 'shop',
  tag: 'web',
  work,
  architecture,
  build: { kind: 'build', context: work, args: {}, options: [], ...more }
})

t.test('a build names a platform only if its file does, or if the nodes differ from this machine', async t => {
  const platforms = [{ text: `linux/${OWN}`, architecture: OWN }]
  const jobs = [jobOf('.', undefined), jobOf('.', OWN), jobOf('.', OWN, { platforms }), jobOf('.', OTHER)]
  t.same(
    jobs.map(job => argumentsOf('docker', job, {}).filter(word => word.startsWith('--platform'))),
    [[], [], [`--platform=linux/${OWN}`], [`--platform=linux/${OTHER}`]]
  )
})

t.test('buildah builds for another processor, and a failure there names the emulator', { skip }, async t => {
  const store = join(t.testdirName, 'store')
  const directory = t.testdir({
    work: { file: 'text' },
    'storage.conf': `[storage]\ndriver="vfs"\ngraphroot="${store}"\nrunroot="${store}"\n`
  })
  const env = { ...process.env, CONTAINERS_STORAGE_CONF: join(directory, 'storage.conf') }
  const context = { io: { env, stop: new AbortController().signal }, progress: { hint() {} } } as unknown as Context
  const build = async (dockerfileText: string) =>
    await buildImage(context, 'buildah', jobOf(join(directory, 'work'), OTHER, { dockerfileText }))
  const { id } = await build('FROM scratch\nCOPY file /\n')
  const archive = await saveImage(context, 'buildah', id, directory)
  const read = (name: string) => JSON.parse(execFileSync('tar', ['-xOf', archive, name], { encoding: 'utf8' }))
  t.equal(read(read('manifest.json')[0].Config).architecture, OTHER)
  await t.rejects(build('FROM scratch\nCOPY absent /\n'), { code: 'HIVE_CLI_BUILD', hint: /qemu-user-static/ })
})

t.test('each builder gets the caches in its own form, and no secret as an argument', async t => {
  const job = jobOf('.', OWN, {
    secrets: { npm: 'hunter2' },
    caches: [
      { direction: 'from', fields: { type: 'registry', ref: 'r.test:5000/web:cache' } },
      { direction: 'to', fields: { type: 'local', dest: '/cache' } }
    ]
  })
  const secret = '--secret=id=npm,env=HIVEMIND_BUILD_SECRET_0'
  t.strictSame(argumentsOf('docker', job, { BUILDX_BUILDER: 'ci' }).slice(2, -2), [
    '--load',
    secret,
    '--cache-from=type=registry,ref=r.test:5000/web:cache',
    '--cache-to=type=local,dest=/cache'
  ])
  t.strictSame(argumentsOf('buildah', job, {}).slice(5, -2), [secret, '--cache-from=r.test:5000/web'])
})

t.test('a docker that cannot reach our temporary files, like its snap, builds and saves an image', async t => {
  const work = t.testdir({
    docker: `#!/bin/sh
    case "$*" in
      *--output=/*|*--file=/*) exit 1;;
      build*) cat > "$0.image";;
      save*) cat "$0.image";;
    esac`
  })
  chmodSync(join(work, 'docker'), 0o755)
  const env = { PATH: `${work}:/usr/bin:/bin` }
  const context = { io: { env, stop: new AbortController().signal }, progress: { hint() {} } } as unknown as Context
  const { id } = await buildImage(context, 'docker', jobOf(work, OWN, { dockerfileText: 'FROM scratch\n' }))
  t.equal(readFileSync(await saveImage(context, 'docker', id, work), 'utf8'), 'FROM scratch\n')
  await t.rejects(saveImage(context, 'docker', id, join(work, 'absent')), { code: 'HIVE_CLI_BUILD', message: /ENOENT/ })
})
