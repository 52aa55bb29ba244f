/**
 * Goal: the node itself keeps `app cp --delete` within the named folder of one volume that nothing else uses.
 * Method: real containers with real volumes.
 */
import { existsSync, linkSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { Duplex, PassThrough, Readable } from 'node:stream'
import { COPY_EXIT, type CopyRequest, copyRequest } from '@hivemind/contracts'
import { localTree, sendFiles } from '@hivemind/system/copy'
import t from 'tap'
import { copyFiles } from '../../../src/hypervisor/drivers/container/copy/copy.ts'
import { container } from '../../../src/hypervisor/drivers/container/driver.ts'
import { volumePointOf } from '../../../src/hypervisor/drivers/container/mounts/volumes.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { fileSystemProblem } from '../../../src/hypervisor/volumes/file-system.ts'
import { ContainerNode, ended, until } from '../../support/container-node.ts'
import { dockerArchive } from '../../support/tar-archive.ts'

const BUSYBOX = '/bin/busybox'
const skip = (await container.problem()) ?? fileSystemProblem() ?? (!existsSync(BUSYBOX) && 'needs busybox-static')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const node = new ContainerNode(
  dockerArchive({ Cmd: [BUSYBOX, 'sleep', '600'] }, [
    [
      { type: 'file', name: 'bin/busybox', text: readFileSync(BUSYBOX) },
      { type: 'link', name: 'alias', text: '/data' }
    ]
  ])
)
t.teardown(async () => await node.remove())
const source = t.testdir({ file: 'new', inner: {} })
linkSync(`${source}/file`, `${source}/inner/again`)
const REQUEST = {
  vm: 'box',
  direction: 'in',
  name: '.',
  key: 'key',
  archive: true,
  exact: true,
  deletes: true
} as const
let count = 0

/** A container with a new volume at each path. Each volume has the file `old`. */
async function withVolumes(...paths: readonly string[]) {
  const volumes = paths.map(path => ({ name: `v${++count}`, path, readOnly: false }))
  for (const { name } of volumes) await node.addVolume(name)
  const guest = await node.start(`box${count}`, { volumes })
  const folders = volumes.map(({ name }) => `${volumePointOf(guest, name)}/data`)
  for (const folder of folders) writeFileSync(`${folder}/old`, '')
  return { guest, volumes, folders, lists: () => folders.map(folder => readdirSync(folder).sort().join()) }
}

const archive = (): Buffer[] => [...sendFiles(localTree, source, false, { exact: true })]

async function copy(guest: Guest, request: CopyRequest, chunks: Iterable<Buffer> | AsyncIterable<Buffer> = archive()) {
  // @ts-expect-error The types allow only a pair of web streams, but Node also takes its own.
  const stream = Duplex.from({ readable: Readable.from(chunks), writable: new PassThrough() })
  return await copyFiles(guest, request, { data: stream, signal: guest.signal })
}

t.test('--delete needs an exact archive, the owners, a container of its own and one possible target', async t => {
  t.equal(copyRequest.safeParse({ ...REQUEST, path: '/data' }).success, true)
  for (const field of ['key', 'archive', 'exact'])
    t.equal(copyRequest.safeParse({ ...REQUEST, path: '/data', [field]: undefined }).success, false, field)
  t.equal(copyRequest.safeParse({ ...REQUEST, path: '/data', name: 'db' }).success, false)
})

t.test('it empties only its own volume, also if a link of the image leads there', async t => {
  const { guest, lists } = await withVolumes('/alias', '/other')
  t.match(await copy(guest, { ...REQUEST, path: '/alias' }), { deleted: { count: 1, first: ['old'] } })
  t.strictSame(lists(), ['file,inner', 'old'])
})

for (const [what, link] of [
  ['another volume', '/other'],
  ['the top of its volume', '.']
] as const) {
  t.test(`it follows no link of the service to ${what}`, async t => {
    const { guest, folders, lists } = await withVolumes('/data', '/other')
    symlinkSync(link, `${folders[0]}/uploads`)
    await t.rejects(copy(guest, { ...REQUEST, path: '/data/uploads' }), /through a link/)
    t.strictSame(lists(), ['old,uploads', 'old'])
    t.equal((await ended(guest)).program?.exit?.code, COPY_EXIT.untouched)
  })
}

t.test('it refuses a folder with another volume in it', async t => {
  const { guest, lists } = await withVolumes('/data', '/data/inner')
  await t.rejects(copy(guest, { ...REQUEST, path: '/data' }), /\/data\/inner is another mount/)
  t.strictSame(lists(), ['inner,old', 'old'])
})

t.test('without it, a hard link between two volumes becomes a file of its own', async t => {
  const { guest, folders } = await withVolumes('/data', '/data/inner')
  const { deletes: _, ...request } = REQUEST
  t.match(await copy(guest, { ...request, path: '/data' }), {
    files: 2,
    dropped: { first: ['inner/again (hard link)'] }
  })
  t.equal(readFileSync(`${folders[1]}/again`, 'utf8'), 'new')
})

t.test('it refuses a volume that another container mounts, even only to read it', async t => {
  const { guest, volumes, lists } = await withVolumes('/data')
  await node.start('reader', { volumes: volumes.map(one => ({ ...one, readOnly: true })) })
  await t.rejects(copy(guest, { ...REQUEST, path: '/data' }), /another container mounts the volume/)
  t.strictSame(lists(), ['old'])
})

t.test('it deletes nothing if another container has mounted the volume during the transfer', async t => {
  const { guest, volumes, folders, lists } = await withVolumes('/data')
  mkdirSync(`${folders[0]}/extra`)
  async function* startingMeanwhile(): AsyncGenerator<Buffer> {
    const chunks = archive()
    yield* chunks.slice(0, -1)
    await until(() => existsSync(`${folders[0]}/file`))
    await node.start('late', { volumes })
    yield* chunks.slice(-1)
  }
  await t.rejects(copy(guest, { ...REQUEST, path: '/data' }, startingMeanwhile()), /another container mounts/)
  t.strictSame(lists(), ['extra,file,inner,old'])
  t.equal((await ended(guest)).program?.exit?.code, COPY_EXIT.broken)
})
