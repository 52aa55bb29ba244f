/**
 * Goal: the recovery key that `init` printed opens a backup, whatever happens to the first voter before the first
 * secret; and where it cannot, a problem says so until a rotation.
 * Method: clusters of real agents lose their first voter, each in another way.
 */
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { type CommandResult, expectOk, run, Site, until } from '../rig/index.ts'

const keyIn = ({ stdout }: CommandResult): string => /recovery key +(hmr_\S+)/.exec(stdout)?.[1] ?? 'no key'

/** @returns the recovery key */
async function found(site: Site): Promise<string> {
  const { address } = await site.add('a')
  const key = keyIn(expectOk(await site.a.try('init --name a --listen', address)))
  site.a.adoptAgent()
  return key
}

/** The exit code of the test of a new backup with a key. */
async function verify(site: Site, node: string, key: string): Promise<number | null> {
  const backup = site.path('x.hivebak')
  const keyFile = site.path('recovery.key')
  writeFileSync(keyFile, key)
  await site.node(node).run('backup save', backup)
  return (await run(['backup', 'verify', backup, '--recovery-key-file', keyFile])).code
}

const isUnseen = async (site: Site, node: string): Promise<boolean> =>
  (await site.node(node).client.call('problem-list')).items.some(({ type }) => type === 'recovery-key-unseen')

const setSecret = async (site: Site, node: string): Promise<CommandResult> =>
  expectOk(await site.node(node).try('secret set token', { input: 'x' }))

t.test('the key outlives voters that are demoted, removed, stopped and lost', async t => {
  const site = new Site({ t })
  const key = await found(site)
  await site.join('b', 'a', ['--voter'])
  await site.b.run('cp remove a --yes')
  await until('the demotion', async () => (await site.b.client.status()).quorum.voters === 1)
  await site.b.run('node remove a --yes')
  const token = (await site.b.run('join-token create --voter --uses 2')).trim()
  for (const name of ['c', 'd']) await site.join(name, 'b', ['--voter', '--token', token])
  await site.b.kill() // The only voter that has had the key from the first one.
  rmSync(site.b.dataDir, { recursive: true })
  await until('a new leader', async () => /^[cd]$/.test((await site.c.client.status()).leader?.name ?? ''))
  t.equal(keyIn(await setSecret(site, 'c')), 'no key')
  t.equal(await verify(site, 'c', key), 0)
  t.notOk(await isUnseen(site, 'c'))
})

const ABSENCES: Record<string, (site: Site) => Promise<unknown>> = {
  'is stopped': async site => expectOk(await site.a.try('agent stop')),
  'has lost its disk': async site => {
    await site.a.kill()
    rmSync(site.a.dataDir, { recursive: true })
  }
}

for (const [absence, cause] of Object.entries(ABSENCES)) {
  t.test(`the key opens a backup if the first voter ${absence} before the first secret`, async t => {
    const site = new Site({ t })
    const key = await found(site)
    for (const name of ['b', 'c']) await site.join(name, 'a', ['--voter'])
    await cause(site)
    await until('a new leader', async () => /^[bc]$/.test((await site.b.client.status()).leader?.name ?? ''))
    await setSecret(site, 'b')
    t.equal(await verify(site, 'b', key), 0)
  })
}

t.test('init saves the key in a new file, which typing the line again does not harm', async t => {
  const site = new Site({ t })
  const { address } = await site.add('a')
  const [first, second] = [site.path('first.key'), site.path('second.key')]
  const init = async (file: string) => await site.a.try('init --name a --listen', address, '--recovery-key-file', file)
  t.equal(keyIn(expectOk(await init(first))), 'no key')
  site.a.adoptAgent()
  for (const file of [first, second]) t.match(await init(file), { stderr: 'an agent is already running' })
  const elsewhere = ['init', '--data-dir', site.path('other'), '--recovery-key-file', first]
  t.match(await run(elsewhere), { code: 2, stderr: 'first.key exists' })
  t.strictSame([statSync(first).mode & 0o777, existsSync(second)], [0o600, false])
  await setSecret(site, 'a')
  t.equal(await verify(site, 'a', readFileSync(first, 'utf8')), 0)
  rmSync(site.path('x.hivebak'))
  await site.a.run('secret rotate --recovery-key-file', second)
  t.equal(await verify(site, 'a', readFileSync(second, 'utf8')), 0)
})

t.test('init shows a key that it cannot save, and exits with 10', async t => {
  const site = new Site({ t })
  const { address } = await site.add('a')
  // The name is allowed, but the longer name of its temporary file is not.
  const file = site.path('k'.repeat(250))
  const result = await site.a.try('init --name a --listen', address, '--recovery-key-file', file)
  site.a.adoptAgent()
  t.match(result, { code: 10, stdout: /hmr_/, stderr: 'the recovery key is not in' })
})

t.test('the first secret shows the key after init --foreground, which shows none', async t => {
  const site = new Site({ t })
  const { address, client } = await site.add('a')
  void site.a.try('init --foreground --name a --listen', address)
  await until('its election', async () => (await client.status()).leader !== null)
  site.a.adoptAgent()
  t.equal(await verify(site, 'a', keyIn(await setSecret(site, 'a'))), 0)
  t.notOk(await isUnseen(site, 'a'))
  t.equal(keyIn(await setSecret(site, 'a')), 'no key')
})

t.test('a key that replaces the one of init is a problem until a rotation', async t => {
  const site = new Site({ t })
  const key = await found(site)
  const backup = site.path('early.hivebak')
  await site.a.run('backup save', backup)
  await site.a.kill()
  const { address } = await site.add('new')
  await site.node('new').run('backup restore', backup, '--name', 'new', '--listen', address)
  await site.node('new').start()
  await site.leader()
  const replacement = keyIn(await setSecret(site, 'new'))
  t.not(replacement, key)
  t.equal(await verify(site, 'new', replacement), 0)
  t.ok(await isUnseen(site, 'new'))
  await site.node('new').run('secret rotate')
  t.notOk(await isUnseen(site, 'new'))
  t.notMatch((await site.node('new').try('key list')).stdout, 'unseen')
})
