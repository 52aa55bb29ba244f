/**
 * Goal: the admin always has the recovery key that a backup needs, also when a rotation is interrupted.
 * Method: three voters with some megabytes of secrets; the leader is killed in the middle of a rotation.
 */
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import t from 'tap'
import { type CommandResult, expectOk, run, Site, until } from '../rig/index.ts'

const site = new Site({ t })

const SECRETS = 41
const backup = site.path('x.hivebak')
const keyFile = site.path('recovery.key')
const keyIn = ({ stdout }: CommandResult): string => /recovery key +(hmr_\S+)/.exec(stdout)?.[1] ?? 'no key'
const keys = { init: '', rotated: '' }

async function verify(file: string, ...given: readonly string[]): Promise<CommandResult> {
  writeFileSync(keyFile, `${given.join('\n')}\n`)
  return await run(['backup', 'verify', file, '--recovery-key-file', keyFile])
}

const finished = async (name: string): Promise<unknown> =>
  await until('the end of the rotation', async () => {
    const { client } = site.node(name)
    const [secrets, claims] = await Promise.all([client.call('secret-list'), client.call('key-list')])
    return (
      secrets.items.every(({ needsOldKey }) => needsOldKey === false) && !JSON.stringify(claims).includes('rotation-')
    )
  })

t.test('the first secret reminds of the key of init, and does not show it', async t => {
  const { address } = await site.add('a')
  keys.init = keyIn(expectOk(await site.a.try('init --name a --listen', address)))
  site.a.adoptAgent()
  for (const name of ['b', 'c']) await site.join(name, 'a', ['--voter'])
  const first = await site.b.try('secret set token --roles fleet', { input: 'x' })
  t.notMatch(first.stdout + first.stderr, 'hmr_')
  t.match(first.stderr, /If you do not have it, make a new one: hivemind secret rotate/)
})

t.test('a role loses a secret only with a warning', async t => {
  const set = async (...words: readonly string[]): Promise<string> =>
    expectOk(await site.a.try('secret set token --keep-value', ...words)).stderr
  t.equal(await set('--add-roles', 'floating-ip'), '')
  t.match(await set('--roles', 'dns'), /warning: fleet, floating-ip may not read token any more/)
})

t.test('the next leader finishes a rotation, with the key that the admin has seen', async t => {
  const leader = await site.leader()
  for (let nth = 1; nth < SECRETS; nth++)
    await leader.client.call('secret-set', { body: { name: `s${nth}`, value: randomBytes(65_536).toString('base64') } })
  const rows = leader.client.log.follow({ from: (await leader.client.status()).appliedIndex })
  const rotation = site.node(leader.name).try('secret rotate')
  for await (const { type } of rows) if (type === 'secret-resealed') break
  await site.node(leader.name).kill()
  const result = await rotation
  t.comment(result.stderr)
  keys.rotated = keyIn(result)
  const { name } = await site.leader()
  await finished(name)
  await site.node(name).run('backup save', backup)
  t.match(await verify(backup, keys.rotated), { code: 0, stdout: new RegExp(`decrypts: ${SECRETS} of ${SECRETS}`) })
  t.match(await verify(backup, keys.init), { stderr: /HIVE_SECRET_RECOVERY_KEY/ })
  t.match(await run(['backup', 'verify', backup]), { code: 0, stderr: /41 secrets were not tested/ })
})

t.test('doctor and verify tell an unfinished rotation, which goes on when it can', async t => {
  const { address } = await site.add('new')
  await site.node('new').run('backup restore', backup, '--name', 'new', '--listen', address)
  await site.node('new').start()
  await until('its election', async () => (await site.node('new').client.status()).leader !== null)
  const key = keyIn(expectOk(await site.node('new').try('secret rotate'))) // It lacks the old key.
  await site.node('new').run('secret set token', { input: 'y' })
  const middle = site.path('middle.hivebak')
  await site.node('new').run('backup save', middle)
  t.match(await verify(middle, key), { code: 1, stdout: /1 of 41; they need 2 recovery keys/ })
  t.match(await verify(middle, key, keys.rotated), { code: 0 })
  await until('the warning', async () =>
    /a rotation is unfinished: 40 of 41 secrets/.test((await site.node('new').try('doctor -o json')).stdout)
  )
  await site.node('new').run('secret unlock', { input: keys.rotated })
  await finished('new')
})
