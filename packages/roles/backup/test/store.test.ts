/** The store against the real restic, on a path and through the sftp server of OpenSSH. */

import { spawn, spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { findProgram } from '@hivemind/system'
import { isDamaged, restic } from '@hivemind/system/restic'
import t from 'tap'
import { problem } from '../src/monitoring/problem-types.ts'
import { limitMs, repackMiB, resticStore } from '../src/store.ts'

const SFTP_SERVER = '/usr/lib/openssh/sftp-server'
const skip = (findProgram('restic') === undefined || !existsSync(SFTP_SERVER)) && 'needs restic and openssh-server'

const directory = t.testdir()
const access = { repository: join(directory, 'app', 'shop'), password: 'secret', keys: {} }
const open = (repository: string) => resticStore(directory)({ ...access, repository }, new AbortController().signal)
const store = open(access.repository)
const contentOf = (text: string) => ({ write: (file: string) => writeFile(file, text), passwords: {}, tags: [text] })

t.test('over sftp, a missing repository is recognised, created and written', { skip }, async t => {
  writeFileSync(join(directory, 'ssh'), `#!/bin/sh\nexec ${SFTP_SERVER}\n`, { mode: 0o755 })
  process.env['PATH'] = `${directory}:${process.env['PATH']}`
  const remote = open(`sftp:127.0.0.1:${access.repository}`)
  for (const one of [remote, store]) await t.rejects(one.unlock(), /there is no repository/)
  await remote.create()
  t.match(await remote.saveCluster(contentOf('old')), { snapshot: /^[0-9a-f]{64}$/, files: 2, bytes: 6 })
  t.notOk(existsSync(join(directory, 'cluster')), 'no passwords stay on the disk')
})

t.test('a killed restic leaves no snapshot, and its lock is cleared for pruning', { skip }, async t => {
  async function* breaking(): AsyncGenerator<Uint8Array> {
    yield Buffer.from('half')
    while (!readdirSync(join(access.repository, 'locks')).some(name => /^[0-9a-f]{64}$/.test(name))) await delay(20)
    throw new Error('the source broke')
  }
  await t.rejects(restic(access, ['backup', '--stdin'], { input: breaking() }), /the source broke/)
  const old = (await store.snapshots()).map(({ id }) => id)
  t.equal(old.length, 1)
  await store.saveCluster(contentOf('new'))
  await t.rejects(store.forget(old, 0), /the repository is locked/)
  await store.unlock()
  await store.forget(old, 0)
  t.same(
    (await store.snapshots()).map(({ tags }) => tags),
    [['new']]
  )
  t.equal(await restic(access, ['dump', 'latest', '/cluster.hivebak']), 'new')
})

/** The arguments of `unshare` for a command that runs under another host name. */
const ON_LAPTOP = ['--map-root-user', '--uts', 'sh', '-c', 'hostname laptop && exec "$@"', 'sh']
const hasNoLaptop = skip || (spawnSync('unshare', [...ON_LAPTOP, 'true']).status !== 0 && 'needs user namespaces')

t.test('a new lock from another machine stays, and the remedy removes it', { skip: hasNoLaptop }, async t => {
  const env = { PATH: process.env['PATH'], HOME: directory, RESTIC_PASSWORD: access.password }
  const killed = spawn('unshare', [...ON_LAPTOP, 'restic', '-r', access.repository, 'backup', '--stdin'], { env })
  while (!readdirSync(join(access.repository, 'locks')).some(name => name.length === 64)) await delay(20)
  killed.kill('SIGKILL')
  await once(killed, 'exit')
  await store.unlock()
  const why = await store.forget([], 0).then(
    () => '',
    (error: Error) => error.message
  )
  t.match(why, /by PID \d+ on laptop/)
  const failed = { subject: 'app/shop', isS3: false, why }
  const { remedy = '' } = problem('backup-failed', 'app/shop', failed)
  t.match(remedy, /removes locks after 30 minutes/)
  t.equal(problem('backup-overdue', 'app/shop', { ...failed, lastAt: 0 }).remedy, remedy)
  const command = /restic -r .*/.exec(remedy)?.[0].split(' ') ?? ['false']
  const typed = command.map(word => (word === 'FOLDER' ? access.repository : word))
  t.equal(spawnSync('unshare', [...ON_LAPTOP, ...typed], { env }).status, 0)
  t.strictSame(
    readdirSync(join(access.repository, 'locks')).filter(name => name.length === 64),
    []
  )
})

t.test('pruning notices lost data, also when no snapshot has expired', { skip }, async t => {
  const found = await restic(access, ['find', '--show-pack-id', '--blob', hash('sha256', 'new')])
  const [, pack = 'none'] = /belongs to pack (\w{64})/.exec(found) ?? []
  rmSync(join(access.repository, 'data', pack.slice(0, 2), pack))
  await t.rejects(store.forget([], 0), /the repository has lost data/)
})

t.test('a program that has the process ID of a lock gets no signal', { skip }, async t => {
  // The test cannot choose a process ID, so a restic under another name plays the program.
  const env = { RESTIC_REPOSITORY: access.repository, RESTIC_PASSWORD: access.password }
  const program = findProgram('restic') ?? ''
  const bystander = spawn(program, ['--no-cache', 'backup', '--stdin'], { argv0: 'bystander', env })
  t.teardown(() => bystander.kill('SIGKILL'))
  const locks = (): string[] => readdirSync(join(access.repository, 'locks')).filter(name => name.length === 64)
  while (locks().length === 0) await delay(20)
  bystander.kill('SIGSTOP') // Signals now stay pending, where they can be seen.
  await store.unlock()
  t.match(readFileSync(`/proc/${bystander.pid}/status`, 'utf8'), /^ShdPnd:\s0+$/m)
})

t.test('the limits of a prune grow with the repository', async t => {
  t.strictSame(
    [1, 100].map(gib => repackMiB(gib * 2 ** 30)),
    [4_096, 25_600]
  )
  t.strictSame(
    [0, 3_600, 2 ** 40].map(mib => limitMs(mib) / 3_600_000),
    [1, 2, 168]
  )
})

t.test('a repository that is created over the key of an interrupted creation counts as damaged', { skip }, async t => {
  const repository = join(directory, 'interrupted')
  const fresh = open(repository)
  await fresh.create()
  await fresh.expectOneKey()
  rmSync(join(repository, 'config'))
  t.equal(await fresh.create().then(fresh.expectOneKey).catch(isDamaged), true)
})
