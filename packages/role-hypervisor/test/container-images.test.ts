/** Images for containers: what is in them ends up in one directory, and nothing outside. */
import {
  existsSync, lstatSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import t from 'tap'
import { findImage, readImageConfig } from '../src/hypervisor/drivers/container/images/image-config.ts'
import { UnpackedImages } from '../src/hypervisor/drivers/container/images/unpack.ts'
import { dockerArchive, imageFile, type TarEntry, tarArchive } from './tar-archive.ts'

const isRoot = process.getuid?.() === 0
const directory = mkdtempSync(join(tmpdir(), 'hm-images-'))
t.teardown(() => rmSync(directory, { recursive: true }))
const images = new UnpackedImages(join(directory, 'unpacked'))
const { signal } = new AbortController()

const unpack = async (archive: Buffer) => await images.get(imageFile(join(directory, 'image.tar'), archive), signal)

t.test('layers replace, hide and remove what is below them', { skip: !isRoot && 'needs root' }, async t => {
  const file = (name: string, text = name): TarEntry => ({ type: 'file', name, text })
  const { files, config } = await unpack(dockerArchive({ Cmd: ['/bin/a'], User: 'www' }, [
    [
      file('bin/a'), file('bin/b'), file('etc/old/x'), file('etc/keep'), file('was-file'), file('was-directory/x'),
      { type: 'link', name: 'lib', text: '/bin' }, { type: 'directory', name: 'tmp', mode: 0o1777 }
    ],
    [
      file('bin/.wh.b', ''), file('etc/old/.wh..wh..opq', ''), file('etc/old/y'), file('was-file/x'),
      file('was-directory'), { type: 'file', name: 'bin/su', mode: 0o4755, uid: 7 }
    ]
  ]))
  t.same(readdirSync(files).sort(), ['bin', 'etc', 'lib', 'tmp', 'was-directory', 'was-file'])
  t.same(readdirSync(join(files, 'bin')).sort(), ['a', 'su'])
  t.same(readdirSync(join(files, 'etc/old')), ['y'])
  t.same(readdirSync(join(files, 'was-file')), ['x'])
  t.equal(readFileSync(join(files, 'was-directory'), 'utf8'), 'was-directory')
  t.equal(lstatSync(join(files, 'tmp')).mode & 0o7777, 0o1777)
  t.match(lstatSync(join(files, 'bin/su')), { uid: 7, mode: 0o104755 })
  t.match(config, { command: ['/bin/a'], user: 'www' })
})

/** Parts of names that try to leave the directory, or to hide something outside. */
const outside = join(directory, 'outside')
const part = fc.constantFrom('..', '.', '', 'a', 'b', '.wh.a', '.wh...', '.wh..', '.wh.', '.wh..wh..opq', 'a.tar')
const name = fc.oneof(
  fc.array(part, { minLength: 1, maxLength: 5 }).map(parts => parts.join('/')),
  fc.constantFrom(outside, `${outside}/secret`, 'a/secret', 'b/new', 'a/.wh.secret')
)
const type = fc.constantFrom<TarEntry['type']>('file', 'link', 'link', 'hardLink', 'directory')
const entry = fc.record({ type, name, text: name })

t.test('no archive changes or reads a file outside', { skip: !isRoot && 'needs root' }, async t => {
  mkdirSync(outside)
  writeFileSync(join(outside, 'secret'), 'secret')
  const layer = fc.array(entry, { minLength: 1, maxLength: 6 })
  const throughLink: Array<Array<TarEntry & { readonly text: string }>> = [
    [{ type: 'link', name: 'a', text: outside }],
    [{ type: 'file', name: 'a/secret', text: '' }, { type: 'file', name: 'a/new', text: '' }],
    [{ type: 'link', name: 'a', text: outside }],
    [{ type: 'file', name: 'a/.wh.secret', text: '' }]
  ]
  const layers = fc.array(layer, { maxLength: 3 })
  await fc.assert(fc.asyncProperty(layers, fc.boolean(), async (layers, isFlat) => {
    const unpacked = await unpack(isFlat ? tarArchive(layers.flat()) : dockerArchive({}, layers)).catch(() => null)
    t.same(readdirSync(outside), ['secret'])
    const { nlink, mode } = lstatSync(join(outside, 'secret'))
    t.same([nlink, mode & 0o777], [1, 0o644])
    t.equal(readFileSync(join(outside, 'secret'), 'utf8'), 'secret')
    t.same(readdirSync(directory).sort(), ['image.tar', 'outside', 'unpacked'])
    if (unpacked !== null) t.ok(existsSync(unpacked.files))
  }), { seed: 37, numRuns: 30, examples: [[throughLink, false], [throughLink, true]] })
})

t.test('images say what runs, in both forms', async t => {
  const digest = (letter: string): string => `sha256:${letter.repeat(64)}`
  const blob = (letter: string): string => `blobs/sha256/${letter.repeat(64)}`
  const files: Readonly<Record<string, unknown>> = {
    'oci-layout': {},
    'index.json': { manifests: [{ digest: digest('a') }] },
    [blob('a')]: {
      manifests: [
        { digest: digest('b'), platform: { os: 'linux', architecture: 'arm64' } },
        { digest: digest('c'), platform: { os: 'linux', architecture: 'amd64' } }
      ]
    },
    [blob('c')]: { config: { digest: digest('d') }, layers: [{ digest: digest('e') }] }
  }
  t.same(findImage(path => files[path] ?? null, 'x64'), { config: blob('d'), layers: [blob('e')] })
  t.throws(() => findImage(path => files[path] ?? null, 'riscv64'), { message: /0 images for riscv64/ })
  t.equal(findImage(() => null, 'x64'), null)
  t.match(readImageConfig({ config: { Env: null, Entrypoint: ['/e'], StopSignal: 'SIGQUIT' } }), {
    entrypoint: ['/e'], environment: [], stopSignal: 'SIGQUIT'
  })
})
