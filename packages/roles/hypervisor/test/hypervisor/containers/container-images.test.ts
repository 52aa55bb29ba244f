/** Images for containers: what is in them ends up in one directory, and nothing outside. */
import { deepStrictEqual } from 'node:assert'
import { execFileSync } from 'node:child_process'
import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import t from 'tap'
import { stackLayers } from '../../../src/hypervisor/drivers/container/images/stack.ts'
import { UnpackedImages } from '../../../src/hypervisor/drivers/container/images/unpack.ts'
import { createDisk } from '../../../src/hypervisor/drivers/container/mounts/root.ts'
import { seedVolume } from '../../../src/hypervisor/drivers/container/mounts/volumes.ts'
import { readImageConfig } from '../../../src/hypervisor/images/formats/image-config.ts'
import { chainOf } from '../../../src/hypervisor/images/formats/manifest.ts'
import { findImage } from '../../../src/hypervisor/images/formats/oci.ts'
import { removeTree } from '../../../src/hypervisor/os/files.ts'
import { unpackTree } from '../../../src/hypervisor/os/tar.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { LAYERS_MAX } from '../../../src/shared/image.ts'
import { dockerArchive, imageFile, type TarEntry, tarArchive } from '../../support/tar-archive.ts'

const isRoot = process.getuid?.() === 0
const directory = mkdtempSync(join(tmpdir(), 'hm-images-'))
t.teardown(() => rmSync(directory, { recursive: true }))
const images = new UnpackedImages(join(directory, 'unpacked'))
const { signal } = new AbortController()

const unpack = async (archive: Buffer) => await images.get(imageFile(join(directory, 'image.tar'), archive), signal)

/** Unpack layers one by one, and read them through an overlay, as containers do. */
async function withOverlay<Result>(archives: readonly Buffer[], look: (files: string) => Result): Promise<Result> {
  const place = join(directory, 'unpacked')
  const files = join(directory, 'unpacked/mounted')
  for (const path of [files, join(place, 'empty')]) mkdirSync(path, { recursive: true })
  const layers = archives.map((archive, at) => ({ ...imageFile(join(place, `${at}.tar`), archive), bytes: 0 }))
  const chain = chainOf(layers)
  const stack = await stackLayers(
    layers.map(({ path }, at) => ({ path, unpacked: join(place, `${chain[at]}`) })),
    signal
  )
  const options = `ro,nodev,lowerdir=${[...stack, join(place, 'empty')].join(':')}`
  execFileSync('mount', ['-t', 'overlay', '-o', options, 'overlay', files])
  try {
    return look(files)
  } finally {
    execFileSync('umount', [files])
  }
}

const listing = (files: string): readonly string[] =>
  execFileSync('find', [files, '-mindepth', '1', '-printf', '/%P %y %m %U\n'], { encoding: 'utf8' })
    .split('\n')
    .filter(Boolean)
    .sort()

/** The listings of both ways to put layers together. */
const bothWays = async (archives: readonly Buffer[]): Promise<ReadonlyArray<readonly string[]>> => [
  await withOverlay(archives, listing),
  listing((await unpack(dockerArchive({}, archives))).files)
]

const ROOT = { skip: !isRoot && 'needs root' }

t.test('a layer without its parent directories keeps their modes and owners', ROOT, async t => {
  const lower = tarArchive([
    { type: 'directory', name: 'run', mode: 0o1777 },
    { type: 'directory', name: 'run/a', mode: 0o700, uid: 7 }
  ])
  const upper = tarArchive([{ type: 'file', name: './run/a/b/c' }])
  for (const found of await bothWays([lower, tarArchive([]), upper]))
    t.same(found, ['/run d 1777 0', '/run/a d 700 7', '/run/a/b d 755 0', '/run/a/b/c f 755 0'])
})

t.test('images and layers whose files were deleted are unpacked again', ROOT, async t => {
  const layers = [tarArchive([{ type: 'file', name: 'bin/program' }])]
  const before = await bothWays(layers)
  execFileSync('find', [join(directory, 'unpacked'), '-type', 'f', '-delete'])
  t.strictSame(await bothWays(layers), before)
})

t.test('names that are not UTF-8 are unpacked, hidden and copied to a new volume', ROOT, async t => {
  const source = t.testdir({ lower: {}, upper: {}, volume: { data: {} } })
  const layerOf = (name: string, script: string): Buffer =>
    execFileSync('bash', ['-c', `odd=$'caf\\xe9'; ${script}; tar --create .`], { cwd: join(source, name) })
  const layers = [
    layerOf('lower', 'mkdir -m 700 $odd; touch $odd/{a,b}$odd; chmod 600 $odd/*'),
    layerOf('upper', 'mkdir -m 750 $odd; touch $odd/.wh.a$odd')
  ]
  const expected = ['/caf\ufffd d 750 0', '/caf\ufffd/bcaf\ufffd f 600 0']
  t.same(await bothWays(layers), [expected, expected])
  const { files } = await unpack(dockerArchive({}, layers))
  await seedVolume(join(source, 'volume'), dirname(files), join('/', basename(files)), signal)
  t.same(listing(join(source, 'volume/data')), expected)
  await removeTree(source)
})

t.test('a directory of an archive keeps its time and its extended attributes', ROOT, async t => {
  const options = ['--format=posix', '--mtime=@1000', '--pax-option=SCHILY.xattr.user.team:=shop']
  const layer = execFileSync('tar', ['--create', ...options, `--directory=${t.testdir({ a: { b: '' } })}`, 'a'])
  const { files } = await unpack(dockerArchive({}, [layer]))
  t.equal(lstatSync(join(files, 'a')).mtimeMs, 1_000_000)
  t.match(
    String(execFileSync('tar', ['--create', '--xattrs', '--no-recursion', 'a'], { cwd: files })),
    'user.team=shop'
  )
})

t.test('a layer may end with the last byte of its file, as umoci insert writes it', ROOT, async t => {
  const layer = tarArchive([{ type: 'file', name: 'a', text: 'abc' }]).subarray(0, 515)
  for (const found of await bothWays([gzipSync(layer)])) t.same(found, ['/a f 755 0'])
})

t.test('an archive of release 0.1.1 may have layers that are compressed with bzip2', ROOT, async t => {
  const layer = execFileSync('bzip2', { input: tarArchive([{ type: 'file', name: 'a' }]) })
  t.same(listing((await unpack(dockerArchive({}, [layer]))).files), ['/a f 755 0'])
})

t.test('one overlay takes as many layers as an image may have', ROOT, async t => {
  const place = join(directory, 'unpacked/many')
  const layers = Array.from({ length: LAYERS_MAX }, (_, at) => ({ path: '', unpacked: join(place, String(at)) }))
  for (const { unpacked } of layers) mkdirSync(join(unpacked, 'files'), { recursive: true })
  const disks = join(place, 'disks')
  await createDisk({
    image: { sha256: '0'.repeat(64), format: 'rootfs', layers },
    vm: { name: 'box' },
    signal,
    disks,
    directory: join(place, 'guests/box'),
    log: (_: string, message: string) => t.fail(message)
  } as unknown as Guest)
  t.same(readdirSync(join(disks, 'root')).sort(), ['image.json', 'upper', 'work'])
})

t.test('the files of a container arrive when their stream ends later than their archive', async t => {
  async function* late(): AsyncGenerator<Buffer> {
    yield Buffer.concat([tarArchive([{ type: 'file', name: 'a' }])], 10_240)
    await delay(300) // Time for tar to exit, at which Node would close its input.
  }
  const to = t.testdir({})
  await unpackTree(Readable.from(late()), to, signal)
  t.same(readdirSync(to), ['a'])
})

t.test('a device of a layer is left out', ROOT, async t => {
  const layers = [
    tarArchive([
      { type: 'file', name: 'a' },
      { type: 'device', name: 'b' }
    ])
  ]
  t.same(await withOverlay(layers, listing), ['/a f 755 0'])
})

t.test('a layer cannot set attributes of the overlay', ROOT, async t => {
  const source = t.testdir({ a: {} })
  const option = '--pax-option=SCHILY.xattr.trusted.overlay.opaque:=y'
  const upper = execFileSync('tar', ['--create', '--format=posix', option, `--directory=${source}`, 'a'])
  t.same(
    await withOverlay([tarArchive([{ type: 'file', name: 'a/b' }]), upper], files => readdirSync(join(files, 'a'))),
    ['b']
  )
})

t.test('a new version unpacks only its new layer', ROOT, async t => {
  const [base, ...versions] = ['base', 'v1', 'v2'].map(name => tarArchive([{ type: 'file', name }]))
  const changedMs: number[] = []
  for (const version of versions)
    changedMs.push(await withOverlay([base ?? version, version], files => lstatSync(join(files, 'base')).ctimeMs))
  t.equal(changedMs[0], changedMs[1])
})

t.test('an overlay shows the same files as layers that are put into one directory', ROOT, async t => {
  const name = fc
    .tuple(fc.constantFrom('', 'a/', 'a/', 'a/b/'), fc.constantFrom('a', 'b', '.wh.a', '.wh.b', '.wh..wh..opq'))
    .map(parts => parts.join(''))
  const entry = fc
    .record({
      name,
      type: fc.constantFrom<TarEntry['type']>('file', 'directory'),
      mode: fc.constantFrom(0o700, 0o1777)
    })
    .map(one => (one.name.includes('.wh.') ? { ...one, type: 'file' as const } : one))
  const isPossible = (entries: readonly TarEntry[]): boolean =>
    !entries.some(({ type, name }) => type === 'file' && entries.some(other => other.name.startsWith(`${name}/`)))
  const layer = fc.uniqueArray(entry, { selector: one => one.name, minLength: 1, maxLength: 4 }).filter(isPossible)
  await fc.assert(
    fc.property(fc.array(layer, { minLength: 2, maxLength: 4 }), async layers => {
      const [stacked, flat] = await bothWays(layers.map(entries => tarArchive(entries)))
      deepStrictEqual(stacked, flat)
    }),
    { seed: 49, numRuns: Number(process.env['HIVEMIND_TEST_ROUNDS'] ?? 15) }
  )
  t.pass('all rounds')
})

t.test('layers replace, hide and remove what is below them', { skip: !isRoot && 'needs root' }, async t => {
  const file = (name: string, text = name): TarEntry => ({ type: 'file', name, text })
  const { files, config } = await unpack(
    dockerArchive({ Cmd: ['/bin/a'], User: 'www' }, [
      [
        file('bin/a'),
        file('bin/b'),
        file('etc/old/x'),
        file('etc/keep'),
        file('was-file'),
        file('was-directory/x'),
        { type: 'link', name: 'lib', text: '/bin' },
        { type: 'directory', name: 'tmp', mode: 0o1777 }
      ],
      [
        file('bin/.wh.b', ''),
        file('etc/old/.wh..wh..opq', ''),
        file('etc/old/y'),
        file('was-file/x'),
        file('was-directory'),
        { type: 'file', name: 'bin/su', mode: 0o4755, uid: 7 }
      ]
    ])
  )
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
    [
      { type: 'file', name: 'a/secret', text: '' },
      { type: 'file', name: 'a/new', text: '' }
    ],
    [{ type: 'link', name: 'a', text: outside }],
    [{ type: 'file', name: 'a/.wh.secret', text: '' }]
  ]
  const layers = fc.array(layer, { maxLength: 3 })
  await fc.assert(
    fc.property(layers, fc.boolean(), async (layers, isFlat) => {
      const unpacked = await unpack(isFlat ? tarArchive(layers.flat()) : dockerArchive({}, layers)).catch(() => null)
      if (!isFlat)
        await withOverlay(
          layers.map(entries => tarArchive(entries)),
          listing
        ).catch(() => null)
      t.same(readdirSync(outside), ['secret'])
      const { nlink, mode } = lstatSync(join(outside, 'secret'))
      t.same([nlink, mode & 0o777], [1, 0o644])
      t.equal(readFileSync(join(outside, 'secret'), 'utf8'), 'secret')
      t.same(readdirSync(directory).sort(), ['image.tar', 'outside', 'unpacked'])
      if (unpacked !== null) t.ok(existsSync(unpacked.files))
    }),
    {
      seed: 37,
      numRuns: 30,
      examples: [
        [throughLink, false],
        [throughLink, true]
      ]
    }
  )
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
  t.same(await findImage(async path => files[path] ?? null, 'x64'), { config: blob('d'), layers: [blob('e')] })
  await t.rejects(
    findImage(async path => files[path] ?? null, 'riscv64'),
    { message: /0 images for riscv64/, details: { issue: { field: 'architecture' } } }
  )
  t.equal(await findImage(async () => null, 'x64'), null)
  t.match(readImageConfig({ config: { Env: null, Entrypoint: ['/e'], StopSignal: 'SIGQUIT' } }), {
    entrypoint: ['/e'],
    environment: { length: 0 },
    stopSignal: 'SIGQUIT'
  })
})
