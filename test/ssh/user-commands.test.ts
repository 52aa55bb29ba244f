/**
 * Goal: `hivemind user` behaves like the commands of the core, also while no proxy answers. Method: a voter with the
 * role accounts, and one proxy.
 *
 * Roles: ssh-proxy.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { expectOk, Fleet, until } from '../rig/fleet.ts'
import { freePort } from '../rig/ports.ts'

const skip = spawnSync('ls', ['/usr/sbin/sshd', '/usr/bin/ssh-keygen']).status !== 0 && 'needs sshd'
const fleet = new Fleet()
t.teardown(async () => {
  for (const name of fleet.agents.keys()) await fleet.run(name, ['agent', 'stop', '--processes'])
  await fleet.stop()
})

const hivemind = async (...words: readonly string[]): Promise<string> => expectOk(await fleet.run('a', words)).stdout
const users = async (): Promise<unknown> =>
  (JSON.parse(await hivemind('user', 'list', '-o', 'json')) as { readonly items: unknown }).items

t.test('commands for users', { skip }, async t => {
  await fleet.init()
  await fleet.join('b', 'a')
  const settings = { port: await freePort(), address: '127.0.0.1', targets: ['127.0.0.1:1'] }
  await hivemind('role', 'enable', 'ssh-proxy', '--on', 'b', '--config', JSON.stringify(settings))
  const key = join(fleet.directory, 'bob')
  spawnSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key])
  await hivemind('user', 'add', 'bob', readFileSync(`${key}.pub`, 'utf8'), '--groups', 'dba', '--groups', 'ops')

  await t.test('they can be tried, say what they remove, and tell an unknown user by their exit code', async t => {
    const before = await users()
    const [, fingerprint = ''] = /(SHA256:\S+)/.exec(await hivemind('user', 'show', 'bob')) ?? []
    t.match(await hivemind('user', 'group', 'bob', 'ops', '--dry-run'), /removes the group: dba/)
    t.match(
      await hivemind('user', 'key', 'bob', '--remove', fingerprint, '--dry-run'),
      `removes the key: ${fingerprint}`
    )
    for (const words of [
      ['add', 'eve'],
      ['disable', 'bob'],
      ['quota', 'bob', '1KB/day'],
      ['remove', 'bob']
    ])
      await hivemind('user', ...words, '--dry-run')
    t.same(await users(), before)
    for (const verb of ['show', 'usage', 'enable', 'remove'])
      t.equal((await fleet.run('a', ['user', verb, 'eve'])).code, 5, verb)
    const pasted = await fleet.run('a', ['user', 'add', 'eve', '---- BEGIN SSH2 PUBLIC KEY ----\nAAAA'])
    t.match(pasted.stderr, /ssh-keygen -i -f/, 'a key that begins with dashes is no option')
  })

  await t.test('an import says what it skips, and how to import a file that is too large', async t => {
    const file = join(fleet.directory, 'users.csv')
    writeFileSync(file, 'name,Contract ends\neve,2020-01-31\n')
    t.match((await fleet.run('a', ['user', 'import', file])).stderr, /"Contract ends" may be about access/)
    t.match(await hivemind('user', 'import', file, '--ignore', 'Contract ends', '--dry-run'), /ignores the column/)
    writeFileSync(file, 'name,Paid through\neve,2020-01-31\n')
    t.match((await fleet.run('a', ['user', 'import', file])).stderr, /"Paid through"/, 'any column with dates')
    writeFileSync(file, `name,key\n${`eve,ssh-rsa ${'A'.repeat(716)}\n`.repeat(6_000)}`)
    t.match((await fleet.run('a', ['user', 'import', file])).stderr, /Split it/)
  })

  await t.test('a dry run says whose sessions new targets end', async t => {
    const { stderr } = await fleet.run('a', ['role', 'update', 'ssh-proxy', '--set', 'targets=www:80', '--dry-run'])
    t.match(stderr, 'warning: this ends all ssh-proxy sessions of bob, who can no longer reach 127.0.0.1:1')
  })

  await t.test('a file says that it enables a disabled user', async t => {
    const file = join(fleet.directory, 'hivemind.yaml')
    writeFileSync(file, await hivemind('export'))
    await hivemind('user', 'disable', 'bob')
    t.match(await fleet.run('a', ['apply', '-f', file]), { code: 0, stderr: 'this enables the disabled user bob' })
  })

  await t.test('a reset that leaves users without targets is a problem, and can be undone', async t => {
    const { port, address } = settings
    await hivemind('role', 'enable', 'ssh-proxy', '--on', 'b', '--config', JSON.stringify({ port, address }))
    await until('the problem', async () => /critical +role\/ssh-proxy +no-targets/.test(await hivemind('problems')))
    await hivemind('role', 'update', 'ssh-proxy', '--rollback')
    t.match(await hivemind('role', 'show', 'ssh-proxy', '-o', 'json'), '"127.0.0.1:1"')
  })

  await t.test('the usage of a month is written as CSV', async t => {
    await hivemind('user', 'add', '007')
    const month = new Date().toISOString().slice(0, 7)
    t.equal(
      await hivemind('user', 'usage', '--month', month, '-o', 'csv'),
      `name,month,bytes,complete\n'007,${month},0,false\nbob,${month},0,false\n`
    )
    await hivemind('user', 'remove', '007')
    t.equal((await fleet.run('a', ['user', 'usage', '--month', '2001-01', '-o', 'csv'])).code, 5)
    t.equal((await fleet.run('a', ['user', 'usage', '-o', 'csv', '-w'])).code, 2)
  })

  await t.test('users are listed while no proxy answers', async t => {
    expectOk(await fleet.run('b', ['agent', 'stop', '--processes']))
    t.match(await users(), [{ name: 'bob', access: 'allowed', groups: ['dba', 'ops'] }])
    t.match(await hivemind('user', 'show', 'bob'), /targets +127.0.0.1:1/)
    await until('the note', async () => /connection +-\nNo proxy runs/.test(await hivemind('user', 'show', 'bob')))
    await until('the warning about the proxy', async () =>
      (await fleet.run('a', ['user', 'usage', '-o', 'csv'])).stderr.includes('counts of b are missing')
    )
  })
})
