/** Both roles, from the events to the file. */
import assert from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { ACCOUNT_REMOVED, ACCOUNT_SET } from '@hivemind/example-directory'
import { type Harness, harness } from '@hivemind/role/harness'
import { role as userDirectory } from '../user-directory/index.ts'
import { role as usersFile } from '../users-file/index.ts'

async function changeUsers(): Promise<Harness> {
  const cluster = harness(userDirectory).grant()
  cluster.append(ACCOUNT_SET, { name: 'ops@example.com', publicKey: 'old' })
  cluster.append(ACCOUNT_SET, { name: 'guest', publicKey: 'temporary' })
  cluster.append(ACCOUNT_SET, { name: 'ops@example.com', publicKey: 'new' })
  cluster.append(ACCOUNT_REMOVED, { name: 'guest' })
  await cluster.deliver()
  return cluster
}

test('a node has a file with the present users until it loses the role', async t => {
  const { resources } = await changeUsers()
  const folder = await mkdtemp(join(tmpdir(), 'users-file-'))
  t.after(() => rm(folder, { recursive: true }))
  const file = join(folder, 'users.json')
  const node = harness(usersFile, { config: { file } })
  await node.apply({ resources }).grant().settled()
  assert.deepEqual(JSON.parse(await readFile(file, 'utf8')), [{ name: 'ops@example.com', publicKey: 'new' }])
  await node.revoke('removed')
  assert.deepEqual(await readdir(folder), [])
})

test('a replay writes nothing, so it restores neither a removed user nor an old key', async () => {
  const cluster = await changeUsers()
  const written = [...cluster.written]
  const { changes } = await cluster.restart().deliver()
  assert.equal(changes?.length, 4)
  assert.deepEqual(cluster.written, written)
})
