/** When `image import` leaves an archive to the agent, which keeps it as one file, as release 0.1.1 did. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import type { RoleRequest } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Context, usageError } from '@hivemind/command'
import t from 'tap'
import { importByUpload } from '../../src/client/image.ts'

const NODE = 'unix:/agent.sock'
const LAPTOP = 'https://node'
const directory = t.testdir({})
const file = join(directory, 'app.tar')
const cut = join(directory, 'cut.tar.gz')
const archive = Buffer.alloc(1_000_000)
archive.write('ustar', 257)
writeFileSync(file, archive)
writeFileSync(cut, gzipSync(archive).subarray(0, -8))

interface Cluster {
  readonly code?: string
  readonly present?: object
  readonly asked?: RoleRequest[]
}

async function importAt(addr: string, input: object, { code, present = {}, asked = [] }: Cluster) {
  const askRole = async (request: RoleRequest): Promise<object> => {
    asked.push(request)
    if (request.ask === 'image-add' && code !== undefined)
      throw new HivemindError({ ...usageError('refused').details, code: code as HivemindError['code'] })
    return { type: 'reply', reply: { item: { answer: present } } }
  }
  const call = async (): Promise<object> => ({ items: [] })
  const closing: Array<() => void> = []
  const context = {
    location: { addr },
    client: async () => ({ askRole, call }),
    globals: { timeout: 1_000 },
    closing,
    io: { stop: new AbortController().signal },
    progress: { step: () => {} }
  } as unknown as Context
  try {
    return await importByUpload(context, { name: 'app', file, ...input }, { on: undefined })
  } finally {
    for (const close of closing) close()
  }
}

t.test('before an upgrade is finished, only a node imports an archive, and only without --tag', async t => {
  t.not(await importAt(NODE, {}, {}), null)
  for (const code of ['HIVE_UPGRADE_PENDING', 'HIVE_ROLE_ASK']) {
    t.equal(await importAt(NODE, {}, { code }), null)
    await t.rejects(importAt(NODE, { tag: 'v1' }, { code }), { code })
    await t.rejects(importAt(LAPTOP, {}, { code }), { code })
  }
})

t.test('an archive that guests use as one file can be imported again', async t => {
  const code = 'HIVE_ROLE_DECLINED'
  t.equal(await importAt(NODE, {}, { code, present: { layers: [], guests: ['web'] } }), null)
  for (const present of [
    { layers: ['a'], guests: ['web'] },
    { layers: [], guests: [] }
  ])
    await t.rejects(importAt(NODE, {}, { code, present }), { code })
})

t.test('what the command cannot decompress is left to the agent of a node', async t => {
  t.equal(await importAt(NODE, { file: cut }, {}), null)
  await t.rejects(importAt(LAPTOP, { file: cut }, {}), { message: /cannot decompress/ })
})

t.test('a directory that is no layout is not offered to a node', async t => {
  const asked: RoleRequest[] = []
  await t.rejects(importAt(LAPTOP, { file: directory }, { asked }), { message: /not an OCI layout/ })
  t.same(asked, [])
})
