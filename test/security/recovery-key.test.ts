/**
 * Goal: the recovery key that `init` printed opens a backup, whatever happens to the first voter before the first
 * secret; and where it cannot, a problem says so until a rotation.
 * Method: clusters of real agents lose their first voter, each in another way.
 */
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { type CommandResult, expectOk, Fleet, run, until } from '../rig/fleet.ts'

const keyIn = ({ stdout }: CommandResult): string => /recovery key +(hmr_\S+)/.exec(stdout)?.[1] ?? 'no key'

/** @returns the recovery key */
async function found(fleet: Fleet): Promise<string> {
  const { address } = await fleet.addAgent('a')
  const key = keyIn(expectOk(await fleet.run('a', ['init', '--name', 'a', '--listen', address])))
  fleet.started('a')
  return key
}

/** The exit code of the test of a new backup with a key. */
async function verify(fleet: Fleet, node: string, key: string): Promise<number | null> {
  const backup = join(fleet.directory, 'x.hivebak')
  const keyFile = join(fleet.directory, 'recovery.key')
  writeFileSync(keyFile, key)
  expectOk(await fleet.run(node, ['backup', 'save', backup]))
  return (await run(['backup', 'verify', backup, '--recovery-key-file', keyFile])).code
}

const isUnseen = async (fleet: Fleet, node: string): Promise<boolean> =>
  (await fleet.agent(node).client.call('problem-list')).items.some(({ type }) => type === 'recovery-key-unseen')

const setSecret = async (fleet: Fleet, node: string): Promise<CommandResult> =>
  expectOk(await fleet.run(node, ['secret', 'set', 'token'], { input: 'x' }))

t.test('the key outlives voters that are demoted, removed, stopped and lost', async t => {
  const fleet = new Fleet()
  t.teardown(async () => await fleet.stop())
  const key = await found(fleet)
  await fleet.join('b', 'a', ['--voter'])
  expectOk(await fleet.run('b', ['cp', 'remove', 'a', '--yes']))
  await until('the demotion', async () => (await fleet.agent('b').client.status()).quorum.voters === 1)
  expectOk(await fleet.run('b', ['node', 'remove', 'a', '--yes']))
  const token = expectOk(await fleet.run('b', ['join-token', 'create', '--voter', '--uses', '2'])).stdout.trim()
  for (const name of ['c', 'd']) await fleet.join(name, 'b', ['--voter', '--token', token])
  await fleet.kill('b') // The only voter that has had the key from the first one.
  rmSync(fleet.agent('b').dataDir, { recursive: true })
  await until('a new leader', async () => /^[cd]$/.test((await fleet.agent('c').client.status()).leader?.name ?? ''))
  t.equal(keyIn(await setSecret(fleet, 'c')), 'no key')
  t.equal(await verify(fleet, 'c', key), 0)
  t.notOk(await isUnseen(fleet, 'c'))
})

const ABSENCES: Record<string, (fleet: Fleet) => Promise<unknown>> = {
  'is stopped': async fleet => expectOk(await fleet.run('a', ['agent', 'stop'])),
  'has lost its disk': async fleet => {
    await fleet.kill('a')
    rmSync(fleet.agent('a').dataDir, { recursive: true })
  }
}

for (const [absence, cause] of Object.entries(ABSENCES)) {
  t.test(`the key opens a backup if the first voter ${absence} before the first secret`, async t => {
    const fleet = new Fleet()
    t.teardown(async () => await fleet.stop())
    const key = await found(fleet)
    for (const name of ['b', 'c']) await fleet.join(name, 'a', ['--voter'])
    await cause(fleet)
    await until('a new leader', async () => /^[bc]$/.test((await fleet.agent('b').client.status()).leader?.name ?? ''))
    await setSecret(fleet, 'b')
    t.equal(await verify(fleet, 'b', key), 0)
  })
}

t.test('init saves the key in a new file, which typing the line again does not harm', async t => {
  const fleet = new Fleet()
  t.teardown(async () => await fleet.stop())
  const { address } = await fleet.addAgent('a')
  const [first, second] = [join(fleet.directory, 'first.key'), join(fleet.directory, 'second.key')]
  const init = async (file: string) =>
    await fleet.run('a', ['init', '--name', 'a', '--listen', address, '--recovery-key-file', file])
  t.equal(keyIn(expectOk(await init(first))), 'no key')
  fleet.started('a')
  for (const file of [first, second]) t.match(await init(file), { stderr: 'an agent is already running' })
  const elsewhere = ['init', '--data-dir', join(fleet.directory, 'other'), '--recovery-key-file', first]
  t.match(await run(elsewhere), { code: 2, stderr: 'first.key exists' })
  t.strictSame([statSync(first).mode & 0o777, existsSync(second)], [0o600, false])
  await setSecret(fleet, 'a')
  t.equal(await verify(fleet, 'a', readFileSync(first, 'utf8')), 0)
  rmSync(join(fleet.directory, 'x.hivebak'))
  expectOk(await fleet.run('a', ['secret', 'rotate', '--recovery-key-file', second]))
  t.equal(await verify(fleet, 'a', readFileSync(second, 'utf8')), 0)
})

t.test('the first secret shows the key after init --foreground, which shows none', async t => {
  const fleet = new Fleet()
  t.teardown(async () => await fleet.stop())
  const { address, client } = await fleet.addAgent('a')
  void fleet.run('a', ['init', '--foreground', '--name', 'a', '--listen', address])
  await until('its election', async () => (await client.status()).leader !== null)
  fleet.started('a')
  t.equal(await verify(fleet, 'a', keyIn(await setSecret(fleet, 'a'))), 0)
  t.notOk(await isUnseen(fleet, 'a'))
  t.equal(keyIn(await setSecret(fleet, 'a')), 'no key')
})

t.test('a key that replaces the one of init is a problem until a rotation', async t => {
  const fleet = new Fleet()
  t.teardown(async () => await fleet.stop())
  const key = await found(fleet)
  const backup = join(fleet.directory, 'early.hivebak')
  expectOk(await fleet.run('a', ['backup', 'save', backup]))
  await fleet.kill('a')
  const { address } = await fleet.addAgent('new')
  expectOk(await fleet.run('new', ['backup', 'restore', backup, '--name', 'new', '--listen', address]))
  await fleet.start('new')
  await fleet.leader()
  const replacement = keyIn(await setSecret(fleet, 'new'))
  t.not(replacement, key)
  t.equal(await verify(fleet, 'new', replacement), 0)
  t.ok(await isUnseen(fleet, 'new'))
  expectOk(await fleet.run('new', ['secret', 'rotate']))
  t.notOk(await isUnseen(fleet, 'new'))
  t.notMatch((await fleet.run('new', ['key', 'list'])).stdout, 'unseen')
})
