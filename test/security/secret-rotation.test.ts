/**
 * Goal: the admin always has the recovery key that a backup needs, also when a rotation is interrupted.
 * Method: three voters with some megabytes of secrets; the leader is killed in the middle of a rotation.
 */
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { type CommandResult, expectOk, Fleet, run, until } from '../rig/fleet.ts'

const fleet = new Fleet()
t.teardown(async () => {
  await fleet.stop()
})

const SECRETS = 41
const backup = join(fleet.directory, 'x.hivebak')
const keyFile = join(fleet.directory, 'recovery.key')
const keyIn = ({ stdout }: CommandResult): string => /recovery key +(hmr_\S+)/.exec(stdout)?.[1] ?? 'no key'
const keys = { init: '', rotated: '' }

async function verify(file: string, ...given: readonly string[]): Promise<CommandResult> {
  writeFileSync(keyFile, `${given.join('\n')}\n`)
  return await run(['backup', 'verify', file, '--recovery-key-file', keyFile])
}

const finished = async (name: string): Promise<unknown> =>
  await until('the end of the rotation', async () => {
    const { client } = fleet.agent(name)
    const [secrets, claims] = await Promise.all([client.call('secret-list'), client.call('key-list')])
    return (
      secrets.items.every(({ needsOldKey }) => needsOldKey === false) && !JSON.stringify(claims).includes('rotation-')
    )
  })

t.test('the first secret reminds of the key of init, and does not show it', async t => {
  const { address } = await fleet.addAgent('a')
  keys.init = keyIn(expectOk(await fleet.run('a', ['init', '--name', 'a', '--listen', address])))
  fleet.started('a')
  for (const name of ['b', 'c']) await fleet.join(name, 'a', ['--voter'])
  const first = await fleet.run('b', ['secret', 'set', 'token', '--roles', 'fleet'], { input: 'x' })
  t.notMatch(first.stdout + first.stderr, 'hmr_')
  t.match(first.stderr, /If you do not have it, make a new one: hivemind secret rotate/)
})

t.test('a role loses a secret only with a warning', async t => {
  const set = async (...words: readonly string[]): Promise<string> =>
    expectOk(await fleet.run('a', ['secret', 'set', 'token', '--keep-value', ...words])).stderr
  t.equal(await set('--add-roles', 'floating-ip'), '')
  t.match(await set('--roles', 'dns'), /warning: fleet, floating-ip may not read token any more/)
})

t.test('the next leader finishes a rotation, with the key that the admin has seen', async t => {
  const leader = await fleet.leader()
  for (let nth = 1; nth < SECRETS; nth++)
    await leader.client.call('secret-set', { body: { name: `s${nth}`, value: randomBytes(65_536).toString('base64') } })
  const rows = leader.client.log.follow({ from: (await leader.client.status()).appliedIndex })
  const rotation = fleet.run(leader.name, ['secret', 'rotate'])
  for await (const { type } of rows) if (type === 'secret-resealed') break
  await fleet.kill(leader.name)
  const result = await rotation
  t.comment(result.stderr)
  keys.rotated = keyIn(result)
  const { name } = await fleet.leader()
  await finished(name)
  expectOk(await fleet.run(name, ['backup', 'save', backup]))
  t.match(await verify(backup, keys.rotated), { code: 0, stdout: new RegExp(`decrypts: ${SECRETS} of ${SECRETS}`) })
  t.match(await verify(backup, keys.init), { stderr: /HIVE_SECRET_RECOVERY_KEY/ })
  t.match(await run(['backup', 'verify', backup]), { code: 0, stderr: /41 secrets were not tested/ })
})

t.test('doctor and verify tell an unfinished rotation, which goes on when it can', async t => {
  const { address } = await fleet.addAgent('new')
  expectOk(await fleet.run('new', ['backup', 'restore', backup, '--name', 'new', '--listen', address]))
  await fleet.start('new')
  await until('its election', async () => (await fleet.agent('new').client.status()).leader !== null)
  const key = keyIn(expectOk(await fleet.run('new', ['secret', 'rotate']))) // It lacks the old key.
  expectOk(await fleet.run('new', ['secret', 'set', 'token'], { input: 'y' }))
  const middle = join(fleet.directory, 'middle.hivebak')
  expectOk(await fleet.run('new', ['backup', 'save', middle]))
  t.match(await verify(middle, key), { code: 1, stdout: /1 of 41; they need 2 recovery keys/ })
  t.match(await verify(middle, key, keys.rotated), { code: 0 })
  await until('the warning', async () =>
    /a rotation is unfinished: 40 of 41 secrets/.test((await fleet.run('new', ['doctor', '-o', 'json'])).stdout)
  )
  expectOk(await fleet.run('new', ['secret', 'unlock'], { input: keys.rotated }))
  await finished('new')
})
