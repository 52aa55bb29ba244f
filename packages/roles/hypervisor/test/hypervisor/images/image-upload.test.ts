/** What a hypervisor makes of the archive of a client. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import t from 'tap'
import { uploadImage } from '../../../src/hypervisor/images/sources/upload.ts'
import { dockerArchive, tarArchive } from '../../support/tar-archive.ts'
import { StoreNode } from './image-node.ts'

const { store } = new StoreNode('N', t.testdir({}), [])
const { signal } = new AbortController()
// Its name begins as a file of bzip2 does.
const layer = tarArchive([{ type: 'file', name: 'BZh9', text: 'a' }])

async function upload(archive: Buffer, anyPlatform = false): Promise<readonly Buffer[]> {
  const request = { content: 'archive', tag: '', hasInitrd: false, anyPlatform, parameters: '', bytesMax: 1e6 } as const
  const read = async (_: string, start: number, bytes: number) => archive.subarray(start, start + bytes)
  const { sha256 } = await store.make(
    async tools => await uploadImage(request, read, tools),
    signal,
    () => {}
  )
  const { layers = [] } = await store.get(sha256, signal)
  return layers.map(({ path }) => readFileSync(path))
}

t.test('a layer is the same in each compression', async t => {
  t.same(await upload(dockerArchive({}, [layer])), [layer])
  for (const program of ['gzip', 'bzip2', 'xz'])
    t.same(await upload(dockerArchive({}, [execFileSync(program, { input: layer })])), [layer], program)
})

t.test('a second compression does not get past the limit', async t => {
  const large = tarArchive([{ type: 'file', name: 'zeros', text: Buffer.alloc(2e6) }])
  await t.rejects(upload(dockerArchive({}, [gzipSync(gzipSync(large))])), { message: /compressed twice/ })
})

t.test('an image for another processor is refused, unless the client allows it', async t => {
  const archive = tarArchive([
    { type: 'file', name: 'manifest.json', text: JSON.stringify([{ Config: 'config.json', Layers: ['layer.tar'] }]) },
    { type: 'file', name: 'config.json', text: JSON.stringify({ os: 'linux', architecture: 's390x' }) },
    { type: 'file', name: 'layer.tar', text: layer }
  ])
  await t.rejects(upload(archive), { message: /is for linux\/s390x, .* build it with --platform linux/ })
  t.same(await upload(archive, true), [layer])
})
