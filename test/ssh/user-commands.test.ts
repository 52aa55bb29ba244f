/**
 * Goal: `hivemind user` behaves like the commands of the core, also while no proxy answers. Method: a voter with the
 * role accounts, and one proxy.
 *
 * Roles: ssh-proxy.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { freePort, Site, until } from '../rig/index.ts'

const skip = spawnSync('ls', ['/usr/sbin/sshd', '/usr/bin/ssh-keygen']).status !== 0 && 'needs sshd'
const site = new Site({ t })
t.teardown(async () => await site.stopProcesses())

const users = async (): Promise<unknown> => ((await site.a.json('user list')) as { readonly items: unknown }).items

t.test('commands for users', { skip }, async t => {
  await site.init()
  await site.join('b', 'a')
  const settings = { port: await freePort(), address: '127.0.0.1', targets: ['127.0.0.1:1'] }
  await site.a.run('role enable ssh-proxy --on b --config', JSON.stringify(settings))
  const key = site.path('bob')
  spawnSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key])
  await site.a.run('user add bob', readFileSync(`${key}.pub`, 'utf8'), '--groups', 'dba', '--groups', 'ops')

  await t.test('they can be tried, say what they remove, and tell an unknown user by their exit code', async t => {
    const before = await users()
    const [, fingerprint = ''] = /(SHA256:\S+)/.exec(await site.a.run('user show bob')) ?? []
    t.match(await site.a.run('user group bob ops --dry-run'), /removes the group: dba/)
    t.match(await site.a.run('user key bob --remove', fingerprint, '--dry-run'), `removes the key: ${fingerprint}`)
    for (const words of [
      ['add', 'eve'],
      ['disable', 'bob'],
      ['quota', 'bob', '1KB/day'],
      ['remove', 'bob']
    ])
      await site.a.run('user', ...words, '--dry-run')
    t.same(await users(), before)
    for (const verb of ['show', 'usage', 'enable', 'remove'])
      t.equal((await site.a.try('user', verb, 'eve')).code, 5, verb)
    const pasted = await site.a.try('user add eve', '---- BEGIN SSH2 PUBLIC KEY ----\nAAAA')
    t.match(pasted.stderr, /ssh-keygen -i -f/, 'a key that begins with dashes is no option')
  })

  await t.test('an import says what it skips, and how to import a file that is too large', async t => {
    const file = site.path('users.csv')
    writeFileSync(file, 'name,Contract ends\neve,2020-01-31\n')
    t.match((await site.a.try('user import', file)).stderr, /"Contract ends" may affect access/)
    t.match(await site.a.run('user import', file, '--ignore', 'Contract ends', '--dry-run'), /ignores the column/)
    writeFileSync(file, 'name,Paid through\neve,2020-01-31\n')
    t.match((await site.a.try('user import', file)).stderr, /"Paid through"/, 'any column with dates')
    writeFileSync(file, `name,key\n${`eve,ssh-rsa ${'A'.repeat(716)}\n`.repeat(6_000)}`)
    t.match((await site.a.try('user import', file)).stderr, /Split it/)
  })

  await t.test('a dry run says whose sessions new targets end', async t => {
    const { stderr } = await site.a.try('role update ssh-proxy --set targets=www:80 --dry-run')
    t.match(stderr, 'warning: this ends all ssh-proxy sessions of bob, who can no longer reach 127.0.0.1:1')
  })

  await t.test('a file undoes nothing that commands have taken from a user', async t => {
    const file = site.path('hivemind.yaml')
    const [, fingerprint = ''] = /(SHA256:\S+)/.exec(await site.a.run('user show bob')) ?? []
    writeFileSync(file, await site.a.run('export'))
    await site.a.run('user enable bob --expires 2999-01-01')
    await site.a.run('user disable bob --reason left')
    t.match(await site.a.run('apply -f', file), /^nothing to change/)
    t.match(await site.a.try('user enable bob'), { code: 6, stderr: /--yes to enable the disabled user bob/ })
    await site.a.run('user enable bob --yes')
    await site.a.run('user key bob --remove', fingerprint)
    const refusal = { code: 6, stderr: /opens:user\/bob +this gives the user bob a key that a command has removed/ }
    for (const line of ['plan -f', 'apply --yes -f']) t.match(await site.a.try(line, file), refusal, line)
    await site.a.run('apply --accept opens:user/bob -f', file)
    t.match(await site.a.run('user show bob'), fingerprint)
  })

  await t.test('a reset that leaves users without targets is a problem, and can be undone', async t => {
    const { port, address } = settings
    await site.a.run('role enable ssh-proxy --reset --on b --config', JSON.stringify({ port, address }))
    await until('the problem', async () => /critical +role\/ssh-proxy +no-targets/.test(await site.a.run('problems')))
    await site.a.run('role update ssh-proxy --rollback')
    t.match(await site.a.run('role show ssh-proxy -o json'), '"127.0.0.1:1"')
  })

  await t.test('the usage of a month is written as CSV', async t => {
    await site.a.run('user add 007')
    const month = new Date().toISOString().slice(0, 7)
    t.equal(
      await site.a.run('user usage --month', month, '-o', 'csv'),
      `name,month,bytes,complete\n'007,${month},0,false\nbob,${month},0,false\n`
    )
    await site.a.run('user remove 007')
    t.equal((await site.a.try('user usage --month 2001-01 -o csv')).code, 5)
    t.equal((await site.a.try('user usage -o csv -w')).code, 2)
  })

  await t.test('users are listed while no proxy answers', async t => {
    await site.b.run('agent stop --processes')
    t.match(await users(), [{ name: 'bob', access: 'allowed', groups: ['dba', 'ops'] }])
    t.match(await site.a.run('user show bob'), /targets +127.0.0.1:1/)
    await until('the note', async () => /connection +-\nNo proxy is running/.test(await site.a.run('user show bob')))
    await until('the warning about the proxy', async () =>
      (await site.a.try('user usage -o csv')).stderr.includes('counts from b are missing')
    )
  })
})
