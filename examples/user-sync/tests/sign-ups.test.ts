/** Each sign-up adds one user or is refused once, whatever it contains and however often it is delivered. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type Harness, harness } from '@hivemind/role/harness'
import { USER } from '@hivemind/role/ssh'
import { REFUSED, role, SIGNED_UP } from '../sign-ups/index.ts'

const keyOf = (letter: string): string => `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA${letter.repeat(42)}`
const ADA = { name: 'ada', publicKey: keyOf('a') }
const BOB = { name: 'bob', publicKey: keyOf('b') }
const TIMEOUT = { code: 'HIVE_TIMEOUT', message: 'no answer' }

const usersOf = (cluster: Harness) => cluster.resourcesOf(USER)
const namesOf = (cluster: Harness): string[] => usersOf(cluster).map(({ name }) => name)
const refusedIn = (cluster: Harness): number[] => cluster.appended(REFUSED).map(({ signUp }) => signUp)

async function withAda(): Promise<Harness> {
  const cluster = harness(role, { config: { megabytes: 5 } }).grant()
  cluster.append(SIGNED_UP, ADA)
  await cluster.deliver()
  return cluster
}

test('a sign-up becomes a user with her key and the quota', async () => {
  const [ada] = usersOf(await withAda())
  assert.deepEqual([ada?.name, ada?.definition.keys, ada?.definition.quota], ['ada', [ADA.publicKey], '5MB/month'])
})

for (const [what, signUp] of Object.entries({
  "a customer's name": { name: 'ada', publicKey: keyOf('x') },
  "a customer's key": { name: 'aaa', publicKey: ADA.publicKey },
  "a customer's name and key": ADA,
  'an invalid name': { name: 'Eve Smith', publicKey: keyOf('x') },
  'an invalid key': { name: 'eve', publicKey: 'my password' }
})) {
  test(`a sign-up with ${what} is refused once, changes nothing, and holds up no other`, async () => {
    const cluster = await withAda()
    const [ada] = usersOf(cluster)
    const { index } = cluster.append(SIGNED_UP, signUp)
    await cluster.deliver()
    cluster.append(SIGNED_UP, BOB)
    await cluster.restart().deliver()
    assert.deepEqual(refusedIn(cluster), [index])
    assert.deepEqual(namesOf(cluster), ['ada', 'bob'])
    assert.deepEqual(usersOf(cluster)[0], ada)
  })
}

test('a sign-up is retried, and not refused, while the cluster does not answer', async () => {
  const cluster = await withAda()
  cluster.append(SIGNED_UP, BOB)
  await assert.rejects(cluster.refuseWith(TIMEOUT).deliver(), /no answer/)
  await cluster.refuseWith(null).deliver()
  assert.deepEqual([namesOf(cluster), refusedIn(cluster)], [['ada', 'bob'], []])
})

test("a crash right after a user was added neither refuses her nor undoes an admin's change", async () => {
  const cluster = await withAda()
  cluster.append(SIGNED_UP, BOB)
  await assert.rejects(cluster.refuseWith(TIMEOUT, true).deliver(), /no answer/)
  const changed = usersOf(cluster).map(user => ({ ...user, definition: { ...user.definition, quota: '1GB/day' } }))
  await cluster.apply({ resources: changed }).refuseWith(null).restart().deliver()
  assert.deepEqual([usersOf(cluster), refusedIn(cluster)], [changed, []])
})

test('a repeated sign-up writes nothing, so it cannot bring back a user whom an admin has removed', async () => {
  const cluster = await withAda()
  const { customers } = await cluster.refuseWith(TIMEOUT).restart().deliver()
  assert.deepEqual([customers?.length, refusedIn(cluster)], [1, []])
})
