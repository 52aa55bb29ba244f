/** A token cannot fill a node's disk with images. The files are real, and the test says how full their disk is. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { imageNameOf } from '@hivemind/contracts'
import type { Caller } from '@hivemind/role'
import t from 'tap'
import { uploadImage } from '../../../src/hypervisor/images/sources/upload.ts'
import { type Image, receiptOf } from '../../../src/shared/image.ts'
import { dockerArchive, tarArchive } from '../../support/tar-archive.ts'
import { StoreNode } from './image-node.ts'

const GIB = 2 ** 30
const disk = { bsize: GIB, blocks: 16, bavail: 16 }
t.intercept(fs, 'statfsSync', { value: () => disk })
syncBuiltinESMExports()

const token = (app: string): Caller => ({
  author: `token:${app}@a`,
  isAdmin: false,
  scope: { apps: [app], hosts: [], grants: [], memoryMiB: 1, diskMiB: 1 }
})
const SHOP = token('shop')
const BLOG = token('blog')
const ADMIN = { author: 'person:ann@a', isAdmin: true }
const { signal } = new AbortController()

async function upload({ store }: StoreNode, caller: Caller, text: string) {
  const archive = dockerArchive({}, [tarArchive([{ type: 'file', name: 'file', text }])])
  const request = {
    content: 'archive',
    tag: '',
    hasInitrd: false,
    anyPlatform: true,
    parameters: '',
    bytesMax: 1e6
  } as const
  const read = async (_: string, start: number, bytes: number) => archive.subarray(start, start + bytes)
  return await store.make(
    async tools => await uploadImage(request, read, tools),
    signal,
    () => {},
    caller
  )
}

t.test('the uploads of a token do not push out the receipt of another one', async t => {
  const node = new StoreNode('N', t.testdir({}), [])
  const receipt = receiptOf(BLOG.scope, await upload(node, BLOG, 'blog'))
  for (let count = 0; count < 16; count++) await upload(node, SHOP, String(count))
  t.ok(node.store.receipts.includes(receipt))
})

t.test('a token with a quarter of the disk leaves another quarter, and everybody leaves space for admins', async t => {
  const directory = t.testdir({})
  const logged = [] as Image[]
  const node = new StoreNode('N', directory, logged)
  const large = await upload(node, SHOP, 'large')
  const layers = join(directory, 'N/images/layers')
  const layer = join(layers, fs.readdirSync(layers).join())
  fs.truncateSync(layer, 4 * GIB)
  await t.resolves(upload(node, SHOP, 'while much is free'))
  disk.bavail = 3
  await t.rejects(upload(node, SHOP, 'more'), /token:shop has 4.0 GiB of images/, 'an image without a name counts')
  logged.push({ ...large, id: 'R1', name: imageNameOf('shop', large.sha256) })
  await t.rejects(upload(new StoreNode('N', directory, logged), SHOP, 'more'), /reserved for others/, 'after a restart')
  await t.resolves(upload(node, BLOG, 'blog'))
  fs.rmSync(layer)
  await t.resolves(upload(node, SHOP, 'more'))
  disk.bavail = 1.2
  await t.rejects(upload(node, BLOG, 'last'), /reserved for admins/)
  await t.resolves(upload(node, ADMIN, 'last'))
})
