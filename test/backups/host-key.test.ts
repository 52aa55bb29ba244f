/**
 * Goal: a new ssh host key of the backup host is named for as long as it lasts, and the printed commands cure it.
 * Method: one agent, and the real restic, ssh and sshd on 127.0.0.1. The node has its own settings of ssh in a mount
 * namespace.
 *
 * Roles: backup.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { freePort, runSystem, Site, unavailable, until } from '../rig/index.ts'
import { isServed } from '../rig/ports.ts'

/** restic loses what ssh has said in about one of three runs. */
const ATTEMPTS = 12
const skip = unavailable('restic', 'ssh', 'sshd', 'ssh-keygen', 'unshare')

t.test('a new host key is named, and the printed commands accept it', { skip }, async t => {
  const home = mkdtempSync(join(tmpdir(), 'hm-'))
  const port = await freePort()
  const script = `mount --bind ${home}/config /etc/ssh/ssh_config && exec "$@"`
  const prefix = ['unshare', '--mount', '--propagation=slave', 'sh', '-c', script, 'sh']
  const site = new Site({ each: () => ({ prefix }) })
  t.teardown(async () => await site.stop().finally(() => rmSync(home, { recursive: true })))
  for (const key of ['user', 'old', 'new'])
    runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', `${home}/${key}`)
  writeFileSync(
    `${home}/config`,
    `Port ${port}\nIdentityFile ${home}/user\nUserKnownHostsFile ${home}/known_hosts\nHashKnownHosts yes\n`
  )
  writeFileSync(`${home}/known_hosts`, `[127.0.0.1]:${port} ${readFileSync(`${home}/old.pub`, 'utf8')}`)
  mkdirSync('/run/sshd', { recursive: true })

  async function serve(key: string): Promise<() => Promise<unknown>> {
    const options = [
      `ListenAddress=127.0.0.1:${port}`,
      `AuthorizedKeysFile=${home}/user.pub`,
      'StrictModes=no',
      'PidFile=none',
      'UsePAM=yes',
      'Subsystem=sftp internal-sftp',
      'ForceCommand=internal-sftp'
    ].flatMap(option => ['-o', option])
    const words = ['-D', '-f', '/dev/null', '-h', `${home}/${key}`, ...options]
    const sshd = spawn('/usr/sbin/sshd', words, { stdio: 'ignore' })
    t.teardown(() => sshd.kill('SIGKILL'))
    await until('sshd', async () => await isServed(`127.0.0.1:${port}`))
    return async () => await Promise.all([once(sshd, 'exit'), sshd.kill()])
  }

  const stop = await serve('old')
  const { client } = await site.init()
  const input = (await site.a.json('secret rotate')).item.recoveryKey
  await site.a.run('backup enable', `sftp:root@127.0.0.1:${home}/backups`, { input })
  await stop()
  await serve('new')

  const [, fingerprint] = runSystem('ssh-keygen', '-l', '-f', `${home}/new.pub`).split(' ')
  const named = `the backup host has a new ssh host key, ${fingerprint}`
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const { stderr } = await site.a.try('app backup cluster')
    t.match(stderr.replace(/\s+/g, ' '), named)
  }
  const failure = async () => (await client.call('problem-list')).items.find(({ type }) => type === 'backup-failed')
  const { steps = [] } = await until('the problem', failure)
  t.match((await site.a.try('problems')).stdout.split('\n')[1], named)

  const [forget = [], store = [], [, ...retry] = []] = steps.flatMap(({ command }) => (command ? [command] : []))
  runSystem(...prefix, ...forget)
  t.match((await site.a.try(retry)).stderr, /host key of the backup host is unknown/, 'halfway, the cause changes')
  await until(
    'the advice for an unknown key',
    async () => (await failure())?.steps?.find(({ command }) => command)?.command?.join() === store.join()
  )
  writeFileSync(`${home}/answer`, `#!/bin/sh\necho ${fingerprint}`, { mode: 0o700 })
  runSystem(...prefix, 'env', `SSH_ASKPASS=${home}/answer`, 'SSH_ASKPASS_REQUIRE=force', ...store)
  await site.a.run(retry)
  await until('the end of the problem', async () => (await failure()) === undefined)
})
