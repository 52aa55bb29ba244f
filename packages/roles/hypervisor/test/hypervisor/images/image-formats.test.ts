/** What we parse ourselves: references of images, credentials, and the headers of archives. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { open, truncate } from 'node:fs/promises'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { readImageConfig } from '../../../src/hypervisor/images/formats/image-config.ts'
import { indexTar } from '../../../src/hypervisor/images/formats/tar-index.ts'
import { credentialsFor } from '../../../src/hypervisor/images/registry/credentials.ts'
import { defaultName, formatReference, parseReference } from '../../../src/hypervisor/images/registry/reference.ts'
import { tarArchive } from '../../support/tar-archive.ts'

const DIGEST = `sha256:${'0123456789abcdef'.repeat(4)}`

t.test('references mean what they mean to Docker', async t => {
  for (const [text, whole, name] of [
    ['nginx', 'docker.io/library/nginx:latest', 'nginx'],
    ['team/app:1.2', 'docker.io/team/app:1.2', 'app-1.2'],
    ['index.docker.io/nginx:1', 'docker.io/library/nginx:1', 'nginx-1'],
    ['host:5000', 'docker.io/library/host:5000', 'host-5000'],
    ['host:5000/a/b:tag', 'host:5000/a/b:tag', 'b-tag'],
    ['localhost/a__b', 'localhost/a__b:latest', 'a__b'],
    ['[::1]:5000/a', '[::1]:5000/a:latest', 'a'],
    [`Example.org/a@${DIGEST}`, `example.org/a@${DIGEST}`, 'a-0123456789ab'],
    [`a.b/c:v1@${DIGEST}`, `a.b/c:v1@${DIGEST}`, 'c-v1']
  ] as const)
    t.same([formatReference(parseReference(text)), defaultName(parseReference(text))], [whole, name])
  for (const text of ['', 'Nginx', 'https://a.b/c', 'a.b/../c', 'a:', 'a@sha256:1', 'a.b:99999/c', 'u:p@a.b/c', 'a?b'])
    t.throws(() => parseReference(text), { message: /is not an image reference/ }, text)
})

t.test('a reference is refused, or stays inside its repository and means the same when it is written', async t => {
  const piece = fc.constantFrom(
    'a',
    'a',
    'b.c',
    'A',
    '/',
    '/',
    ':',
    ':5',
    '.',
    '..',
    '-',
    '_',
    '@',
    `@${DIGEST}`,
    '?',
    '\n'
  )
  let accepted = 0
  await fc.assert(
    fc.property(fc.array(piece, { maxLength: 7 }), pieces => {
      let reference: ReturnType<typeof parseReference>
      try {
        reference = parseReference(pieces.join(''))
      } catch (error) {
        return /is not an image reference/.test(String(error))
      }
      accepted++
      const written = formatReference(reference)
      const path = `/v2/${reference.repository}/manifests/${reference.tag}`
      return (
        new URL(`https://${reference.registry}${path}`).pathname === path &&
        formatReference(parseReference(written)) === written
      )
    }),
    { seed: 49, numRuns: 3_000 }
  )
  t.ok(accepted > 100)
})

t.test('each registry gets only its own credentials', async t => {
  const secret = JSON.stringify({
    auths: { 'https://index.docker.io/v1/': { auth: btoa('hub:1') }, 'a.b:5000': { username: 'ann', password: 'x:y' } }
  })
  const registries = ['docker.io', 'a.b:5000', 'a.b', 'a.b:5001', 'docker.io.a.b', 'constructor']
  t.same(await Promise.all(registries.map(one => credentialsFor(one, secret))), [
    btoa('hub:1'),
    btoa('ann:x:y'),
    null,
    null,
    null,
    null
  ])
  await t.rejects(credentialsFor('a.b', 'ann:hunter2'), { message: /^(?!.*hunter2).*does not have the form/ })
})

t.test('a credential helper of the node gives the password of its registry', async t => {
  const bin = t.testdir({})
  const scripts = {
    good: `printf '{"Username":"%s","Secret":"%s"}' "$1" "$(cat)"`,
    odd: 'echo hunter2',
    bad: 'echo no token; exit 1',
    home: `printf '{"Username":"%s","Secret":"%s"}' "$HOME" "$HTTPS_PROXY"`
  }
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(`${bin}/docker-credential-${name}`, `#!/bin/sh\n${script}`, { mode: 0o755 })
  process.env['PATH'] += `:${bin}`
  const ask = async (suffix: string, registry = 'a.b'): Promise<string | null> =>
    await credentialsFor(registry, JSON.stringify({ credHelpers: { 'a.b': suffix } }))
  t.same([await ask('good'), await ask('good', 'c.d'), await ask('absent')], [btoa('get:a.b'), null, null])
  await t.rejects(ask('odd'), { message: /^(?!.*hunter2).*did not print JSON/ })
  await t.rejects(ask('bad'), /docker-credential-bad exited with 1: no token/)
  Object.assign(process.env, { HOME: bin, HIVEMIND_PROXY: 'http://proxy.test/' })
  t.equal(atob((await ask('home')) ?? ''), `${userInfo().homedir}:http://proxy.test/`, "it has the account's home")
})

t.test('the driver learns the volumes, ports and health check of an image', async t => {
  const Healthcheck = { Test: ['CMD-SHELL', 'true'], Interval: 5e9 }
  t.match(readImageConfig({ config: { Volumes: { '/data': {} }, ExposedPorts: { '80/tcp': {} }, Healthcheck } }), {
    volumes: ['/data'],
    ports: ['80/tcp'],
    healthCheck: { command: ['/bin/sh', '-c', 'true'], intervalMs: 5_000, timeoutMs: 30_000, retries: 3 }
  })
  t.equal(readImageConfig({ config: { Healthcheck: { Test: ['NONE'] } } }).healthCheck, null)
})

const indexOf = async (archive: Buffer) =>
  await indexTar(async (start, bytes) => archive.subarray(start, start + bytes))

t.test('files and links are found in each format of tar', async t => {
  const directory = t.testdir({})
  const long = `${'d'.repeat(90)}/${'f'.repeat(60)}`
  mkdirSync(join(directory, 'd'.repeat(90)))
  for (const name of [long, 'short']) writeFileSync(join(directory, name), name)
  symlinkSync('../short', join(directory, 'd'.repeat(90), 'link'))
  for (const format of ['gnu', 'ustar', 'posix']) {
    const archive = execFileSync('tar', ['--create', `--format=${format}`, `--directory=${directory}`, '.'])
    const index = await indexOf(archive)
    const contents = [long, 'short', `${'d'.repeat(90)}/link`].map(name => {
      const { start = 0, bytes = 0 } = index?.get(name) ?? {}
      return archive.toString('utf8', start, start + bytes)
    })
    t.same(contents, [long, 'short', 'short'], format)
  }
  t.equal(await indexOf(tarArchive([{ type: 'file', name: './etc/passwd' }])), null, 'the archive of a system')
})

t.test('a file is found behind a sparse file with a long map, which is not taken for a plain file', async t => {
  const cwd = t.testdir({ sparse: '', last: 'text' })
  await using sparse = await open(join(cwd, 'sparse'), 'r+')
  for (let part = 0; part < 30; part++) await sparse.write('data', part * 65_536)
  for (const format of ['gnu', 'posix']) {
    const archive = execFileSync('tar', ['--create', '--sparse', `--format=${format}`, 'sparse', 'last'], { cwd })
    const found = [...((await indexOf(archive)) ?? [])]
    const contents = found.map(([name, { start, bytes }]) => [name, archive.toString('utf8', start, start + bytes)])
    t.strictSame(contents, [['last', 'text']], format)
  }
})

t.test('a file is found behind one of over 8 GiB', async t => {
  const bytes = 9 * 2 ** 30
  const cwd = t.testdir({ large: '' })
  await truncate(join(cwd, 'large'), bytes)
  const last = tarArchive([{ type: 'file', name: 'last', text: 'text' }])
  for (const [format, start] of Object.entries({ gnu: 512, posix: 1_536 })) {
    const head = execFileSync('sh', ['-c', `tar --create --format=${format} large | head -c ${start}`], { cwd })
    const index = await indexTar(async (at, length) =>
      (at < start ? head.subarray(at) : last.subarray(at - start - bytes)).subarray(0, length)
    )
    const expected = { large: { start, bytes }, last: { start: start + bytes + 512, bytes: 4 } }
    t.strictSame(Object.fromEntries(index ?? []), expected, format)
  }
})

t.test('damaged headers end the search, with a result or a clear error', async t => {
  const whole = tarArchive([
    { type: 'file', name: 'a', text: 'a' },
    { type: 'link', name: 'b', text: 'a' }
  ])
  const damage = fc.tuple(fc.constantFrom(0, 124, 125, 130, 134, 156, 1_148, 1_180), fc.constantFrom(...'-07xL \x80'))
  await fc.assert(
    fc.property(fc.array(damage), async damages => {
      const archive = Buffer.from(whole)
      for (const [at, character] of damages) archive.write(character, at, 'latin1')
      const found = await indexOf(archive).catch((error: Error) => error)
      return found instanceof Error
        ? /is damaged/.test(found.message)
        : [...(found?.values() ?? [])].every(({ start, bytes }) => start > 0 && bytes >= 0)
    }),
    { seed: 49, numRuns: 300 }
  )
  t.pass('all rounds')
})
