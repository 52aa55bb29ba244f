/**
 * Goal: the daily work with a container is possible from a laptop. Method: a real container on the voter `a`, and
 * commands that reach it over HTTPS at `b`, which does not vote and so passes every stream on. Last, `b` becomes a
 * hypervisor, and its root tries to reach a file of `a` with a volume that moves there.
 *
 * Roles: hypervisor.
 */
import { createHash, randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import t from 'tap'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import {
  type CommandResult,
  expectOk,
  freePort,
  run,
  runSystem,
  Site,
  startCommand,
  unavailable,
  until
} from '../rig/index.ts'

const skip = unavailable('runc', 'conmon', 'busybox', 'script', 'mkfs.ext4', 'btrfs', 'restic')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const site = new Site()
const env = { HOME: site.path('laptop') }
t.teardown(async () => {
  await site.a.try('vm stop *')
  await site.stop()
})

const onVoter = async (...words: string[]): Promise<string> => (await site.a.run(words)).trim()
const laptop = async (words: string[], input: string | Uint8Array = ''): Promise<CommandResult> =>
  await run([...words.slice(0, 2), '--timeout', '60s', ...words.slice(2)], undefined, { env, input })
const define = async (name: string, line: string, ...more: string[]): Promise<unknown> =>
  expectOk(
    await laptop([
      'vm',
      'define',
      name,
      '--driver',
      'container',
      '--image',
      'box',
      '--command',
      JSON.stringify(['sh', '-c', line]),
      ...more
    ])
  )

t.test('a laptop signs in at a node that does not vote', async () => {
  await site.init('a')
  await site.join('b', 'a')
  await onVoter(
    'role',
    'enable',
    'hypervisor',
    '--on',
    'a',
    '--config',
    '{"reservedMiB":0,"port":0}',
    '--timeout',
    '2m'
  )
  const image = site.path('box.tar')
  writeFileSync(
    image,
    dockerArchive({}, [
      [
        { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') },
        { type: 'link', name: 'bin/sh', text: '/bin/busybox' }
      ]
    ])
  )
  await onVoter('image', 'import', 'box', image)
  const body = { on: true, listen: `127.0.0.1:${await freePort()}` }
  const {
    item: { url, pin }
  } = await site.b.client.call('https-set', { body })
  const token = await onVoter('access-token', 'create', 'laptop', '--permission', 'admin')
  mkdirSync(env.HOME)
  expectOk(await laptop(['context', 'add', 'prod', `${url}/#${pin}`]))
  expectOk(await laptop(['auth', 'login'], `${token}\n`))
})

t.test('the start of a container that crashes fails, and shows its last lines', async t => {
  await define('broken', 'echo "\tno database" >&2; exit 3', '--restart', 'no')
  t.match(await laptop(['vm', 'start', 'broken']), {
    code: 1,
    stderr: /last lines of broken:\n {2}\tno database\n.*its program has ended with exit code 3/s
  })
  t.match(await laptop(['vm', 'logs', 'broken', '-n', '1']), { code: 0, stdout: /^\tno database\n$/ })
  const vm = await site.a.client.vms.get('broken')
  t.match(vm.metadata, { state: 'stopped', exit: { code: 3, outcome: 'failed' } })
  t.same(await Readable.from(vm.logs()).toArray(), ['\tno database'])
})

t.test('logs are followed through a restart, and the list shows health and usage', async t => {
  const options = ['--health-command', 'true', '--stop-timeout', '1s']
  await define('web', 'trap "echo no" TERM; echo up; while :; do sleep 1; done', ...options)
  expectOk(await laptop(['vm', 'start', 'web']))
  const { child, written, ended } = startCommand(['vm', 'logs', 'web', '-f'], 'pipe', env)
  await until('the first line', async () => written().includes('up'))
  expectOk(await laptop(['vm', 'reboot', 'web']))
  await until('the line of the next run', async () => /up\n.*up\n/s.test(written()))
  child.kill('SIGINT')
  await ended
  t.equal(child.exitCode, 0)
  await until('usage', async () => (await site.a.client.vms.get('web')).metadata.usage?.cpuPercent !== undefined)
  await until('its health check', async () => /^web .* healthy /m.test((await laptop(['vm', 'list'])).stdout))
  t.match((await laptop(['vm', 'list'])).stdout, /^web +running +a +- +healthy +\d+% +[\d.]+ MiB/m)
})

t.test('a program gets its words and all of stdin, and gives two outputs and its exit code', async t => {
  const bytes = randomBytes(2_000_000)
  const line = 'sleep 2; sha256sum; printf "<%s>" "$@" >&2; exit 42'
  t.same(
    await laptop(['vm', 'exec', 'web', '--', 'sh', '-c', line, 'sh', '', '["a"]', 'b,c', '--data-dir=/none'], bytes),
    {
      code: 42,
      stdout: `${createHash('sha256').update(bytes).digest('hex')}  -\n`,
      stderr: '<><["a"]><b,c><--data-dir=/none>'
    }
  )
})

t.test('on a terminal a program has one, and it ends when its user has gone', async t => {
  const shell = startCommand(['vm', 'exec', 'web', '--', 'sh'], 'terminal', env)
  await until('the prompt', async () => shell.written().includes('# '))
  shell.child.stdin?.write('stty size; exit 5\r')
  await shell.ended
  t.match({ code: shell.child.exitCode, text: shell.written() }, { code: 5, text: /^24 80\r/m })

  const sleeper = startCommand(['vm', 'exec', 'web', '--', 'sh', '-c', 'echo asleep; sleep 777'], 'pipe', env)
  await until('the program', async () => sleeper.written().includes('asleep'))
  sleeper.child.kill('SIGKILL')
  const isAsleep = ['vm', 'exec', 'web', '--', 'sh', '-c', 'ps | grep -q "sleep 77[7]"']
  await until('its end', async () => (await laptop(isAsleep)).code === 1)
  t.match(await laptop(['vm', 'console', 'web'], 'exit 6\n'), { code: 6 })
  t.notMatch(readFileSync(join(site.a.dataDir, 'audit.log'), 'utf8'), /-input/, 'keys are not audited')
})

t.test('a volume that gets a backup schedule is converted when its container reboots, and then moves', async t => {
  await onVoter('volume', 'define', 'notes', '--size', '16M')
  const options = ['--volume', 'notes:/in', '--stop-signal', 'SIGKILL', '--memory', '32M']
  await define('writer', 'exec sleep 600', ...options)
  await onVoter('vm', 'start', 'writer')
  const inside = async (line: string): Promise<string> =>
    expectOk(await laptop(['vm', 'exec', 'writer', '--', 'sh', '-c', line])).stdout
  await inside('echo first > /in/note')
  await onVoter('volume', 'define', 'notes', '--backup', 'daily')
  await until('the hint', async () => (await site.a.try('status')).stdout.includes('writer still uses it'))
  await onVoter('vm', 'reboot', 'writer')
  t.match(await inside('echo second >> /in/note; grep " /in " /proc/mounts'), 'btrfs')
  await onVoter('node', 'add', 'b', '--role', 'hypervisor')
  await until('the report of b', async () => /^b +ready /m.test(await onVoter('vm', 'nodes')))
  t.match(await site.a.try('vm migrate writer --to b'), {
    code: 0,
    stderr: /^warning: this interrupts the guest writer while it moves$/m
  })
  t.match(await inside('cat /in/note; grep " /in " /proc/mounts'), /^first\nsecond\n.*btrfs/)
  await onVoter('vm', 'migrate', 'writer', '--to', 'a')
})

t.test('root on a node that drains itself reaches no file of the voter through a volume', async t => {
  const secrets = join(site.a.dataDir, 'of-the-voter')
  const point = site.path('forged')
  for (const path of [secrets, point]) mkdirSync(path)
  writeFileSync(join(secrets, 'marker'), 'untouched')
  await onVoter('node', 'tag', 'b', 'first=yes')
  await onVoter('volume', 'define', 'rows', '--size', '16M')
  const options = ['--volume', 'rows:/in', '--stop-signal', 'SIGKILL', '--memory', '32M']
  await define('db', 'echo changed > /in/marker; exec sleep 600', ...options, '--node-tags', 'first=yes')
  await onVoter('vm', 'start', 'db')
  await onVoter('node', 'tag', 'a', 'first=yes')

  const { client } = site.a
  const { id } = await client.vms.get('volume.rows')
  runSystem('mount', '-o', 'loop', join(site.b.dataDir, 'roles/hypervisor/disks', id, 'volume.ext4'), point)
  renameSync(join(point, 'data'), join(point, 'before'))
  symlinkSync(secrets, join(point, 'data'))
  runSystem('umount', point)
  t.match(await onVoter('node', 'drain', 'a', '--dry-run'), /^the role placement stays, because no other node/m)
  for (const option of ['--dry-run', '--detach']) {
    t.match(await site.b.try('node drain b', option), {
      code: 0,
      stderr: /^warning: this interrupts the guest db while it moves$/m
    })
  }
  const outcome = await until('the end of the move', async () => {
    const { node, state } = (await client.vms.get('db')).metadata
    if (node === 'a' && state === 'running') return 'it runs on a'
    const { items } = await client.call('resource-list', { query: { kind: 'vm' } })
    return String(items.find(({ name }) => name === 'db')?.definition['problem'] ?? '') || null
  })
  t.match(outcome, /it did not move.*data is a link/)
  t.equal(readFileSync(join(secrets, 'marker'), 'utf8'), 'untouched')

  // A drain tries again, and only the next start of an agent unmounts a copy during which it was killed.
  await onVoter('node', 'drain', 'b', '--undo')
  await until('the end of all moves', async () => {
    const { items } = await client.call('resource-list', { query: { kind: 'vm' } })
    const isCopied = existsSync(join(site.a.dataDir, 'roles/hypervisor/guests', id))
    return !isCopied && items.every(({ definition }) => !definition['moveTo'])
  })
})
