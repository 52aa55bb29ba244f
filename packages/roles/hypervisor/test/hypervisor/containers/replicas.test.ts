/** Replicas of applications as real containers of the role `hypervisor`. */

import { execFileSync, spawnSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync
} from 'node:fs'
import { hostname, tmpdir, totalmem } from 'node:os'
import { join } from 'node:path'
import {
  copyStatus,
  type ObservedReplica,
  type ReplicaOrder,
  replicaStatus,
  startedReplica,
  stoppedReplica,
  volumeDefinition
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import { findProgram } from '@hivemind/system'
import t from 'tap'
import { until } from '../../../../../../test/rig/until.ts'
import { sharedCgroupOf } from '../../../src/hypervisor/drivers/container/cgroup-paths.ts'
import { container } from '../../../src/hypervisor/drivers/container/driver.ts'
import { readRun, writeRun } from '../../../src/hypervisor/drivers/container/run-record.ts'
import { countRecentKills } from '../../../src/hypervisor/guests/incidents.ts'
import { role } from '../../../src/hypervisor/index.ts'
import { foreignRoutes, routesOf } from '../../../src/hypervisor/networks/routes.ts'
import { memoryLimitOf } from '../../../src/hypervisor/os/cgroups.ts'
import { shutDownGuests } from '../../../src/hypervisor/power/shut-down.ts'
import { fileSystemProblem } from '../../../src/hypervisor/volumes/file-system.ts'
import { canGrowMounted } from '../../../src/hypervisor/volumes/formats/ext4.ts'
import type { GuestFact } from '../../../src/shared/facts.ts'
import { replicaOf } from '../../placement/replica-order.ts'
import { shell } from '../../support/container-node.ts'
import { imageFile, type TarEntry, tarArchive } from '../../support/tar-archive.ts'

const BUSYBOX = '/bin/busybox'
const skip = (await container.problem()) ?? fileSystemProblem() ?? (existsSync(BUSYBOX) ? false : 'busybox is missing')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const home = mkdtempSync(join(tmpdir(), 'hm-replicas-'))
process.chdir(home) // As the agent starts a role.
mkdirSync('images')

/** No resource names it: replicas have their images by content. */
function addImage(entries: readonly TarEntry[]): { readonly sha256: string } {
  const { path, sha256 } = imageFile(join(home, 'image.tar'), tarArchive(entries))
  renameSync(path, join('images', sha256))
  return { sha256 }
}

const image = addImage([
  { type: 'file', name: 'bin/busybox', text: readFileSync(BUSYBOX) },
  { type: 'link', name: 'bin/sh', text: 'busybox' },
  { type: 'file', name: 'store/passwd', text: 'root:x:0:0::/:/bin/sh\napp:x:70:70::/:/bin/sh\n' },
  { type: 'link', name: 'etc/passwd', text: '/store/passwd' },
  { type: 'file', name: 'etc/group', text: 'audio:x:29:' },
  { type: 'file', name: 'setuid/su', text: readFileSync(BUSYBOX), mode: 0o4755 }
])
const filesImage = addImage([
  { type: 'file', name: 'site/index.html', text: 'hello' },
  { type: 'file', name: 'app.conf', text: 'conf' },
  { type: 'link', name: 'escape', text: '/etc' }
])

const SECRET = 'hivemind-deployer.one'
const PASSWORD = 'pass-3f9a1c'
const KEY = 'key-77e0b2'
const PRIVATE = JSON.stringify({ environment: { PASSWORD }, secrets: { key: btoa(KEY) } })
const secrets = { [SECRET]: PRIVATE, 'hivemind-deployer.bad': `{"environment": ${PASSWORD}` }
const node = harness(role, { config: { port: 0 }, self: { id: 'A', name: 'a' }, secrets })
const rows = new Map<string, ResourceRow>()

function put(id: string, definition: ResourceRow['definition'], name = id): void {
  const version = (rows.get(id)?.version ?? 0) + 1
  rows.set(id, { id, kind: 'vm', name, parent: 'A', tags: {}, keys: [], version, definition })
  node.apply({ resources: [...rows.values()] })
}

const change = (id: string, revise: typeof startedReplica): void => put(id, revise(rows.get(id)?.definition ?? {}))
const facts = () => node.published.get('guests') ?? {}
const status = (id: string): ObservedReplica => replicaStatus(rows.get(id) as ResourceRow, facts())
const reaches = async (id: string, phase: ObservedReplica['phase']) => await until(() => status(id).phase === phase)
const hasEnded = (id: string): boolean =>
  (facts()[id] as GuestFact | undefined)?.ended === rows.get(id)?.definition['run']

function drop(id: string): void {
  rows.delete(id)
  node.apply({ resources: [...rows.values()] })
}

const WAIT = 'while :; do sleep 0.05; done'

function define(
  id: string,
  script: string,
  spec: { container?: object } & Record<string, unknown> = {},
  order: Partial<ReplicaOrder> = {}
): void {
  const own = { command: ['/bin/sh', '-c', script], memoryMiB: 64, diskMiB: 16, ...spec.container }
  const given = Object.fromEntries(Object.entries(own).filter(([, value]) => value !== undefined))
  put(id, replicaOf({ ...spec, container: given }, { images: { image, filesImage }, ...order }))
}

async function start(id: string, spec = {}, order = {}): Promise<void> {
  define(id, `trap exit TERM; ${WAIT}`, spec, order)
  change(id, startedReplica)
  await until(() => (facts()[id] as GuestFact | undefined)?.state === 'running')
}

const inside = async (id: string, line: string): Promise<string> =>
  (await shell({ directory: join(home, 'guests', id) } as never, `exec 2>&1; ${line}`)).stdout.trim()

/** A directory of the node in which containers leave their traces. */
const traces = join(home, 'traces')
const TRACED = { hostPaths: [{ source: traces, path: '/traces', readOnly: false }] }
const trace = (name: string): string => (existsSync(join(traces, name)) ? readFileSync(join(traces, name), 'utf8') : '')

/** The role ends, and with `isReboot` also all guests and what need not survive a power cut. */
async function restart(isReboot = false): Promise<void> {
  await node.revoke('stopping')
  if (isReboot) await shutDownGuests()
  node.grant()
}

t.before(() => {
  node.grant()
})
t.afterEach(async () => {
  for (const [id, { definition }] of rows) if ('replica' in definition) drop(id)
  await until(() => readdirSync('guests').every(id => rows.has(id)))
})
t.teardown(async () => {
  await node.revoke('stopping')
  process.chdir('/')
  rmSync(home, { recursive: true })
})

t.test('a replica gets its secret, also after a reboot, and no disk, fact or message does', async t => {
  const files = [{ name: 'key', path: '/run/secrets/key', mode: 0o400, uid: 33 }]
  await start('web', { secrets: files, container: { runAs: '33', diskMiB: 16 } }, { secret: SECRET })
  const SHOW = 'echo $PASSWORD $(cat /run/secrets/key) $(stat -c "%a %u" /run/secrets/key)'
  t.equal(await inside('web', SHOW), `${PASSWORD} ${KEY} 400 33`)
  execFileSync('sync', ['--file-system', join(home, 'guests/web/container/mounts/root')])
  const search = ['-xdev', '-type', 'f', '-exec', 'grep', '-l', '-e', PASSWORD, '-e', KEY, '-e', btoa(KEY), '{}', '+']
  t.equal(spawnSync('find', [home, ...search], { encoding: 'utf8' }).stdout, '')
  await restart(true)
  await until(() => existsSync('guests/web/container/run.json'))
  await reaches('web', 'running')
  await until(async () => (await inside('web', SHOW)) === `${PASSWORD} ${KEY} 400 33`)
  change('web', stoppedReplica)
  await reaches('web', 'stopped')
  t.notMatch(readFileSync('/proc/self/mounts', 'utf8'), home, 'its tmpfs goes with it')

  define('bad', WAIT, {}, { secret: 'hivemind-deployer.bad' })
  change('bad', startedReplica)
  await until(() => /its secret does not contain/.test(status('bad').problem))
  t.notMatch(JSON.stringify([[...node.published], node.said]), new RegExp(`${PASSWORD}|${KEY}`))
})

t.test(
  'a replica changes the files of its project only for itself, and cannot leave them or fill its node',
  async t => {
    const files = [
      { source: 'site', path: '/srv' },
      { source: 'app.conf', path: '/etc/app.conf', readOnly: true }
    ]
    for (const id of ['one', 'two']) await start(id, { files, filesImage: 'files' })
    t.equal(await inside('one', 'echo changed > /srv/index.html; cat /srv/index.html /etc/app.conf'), 'changed\nconf')
    t.equal(await inside('two', 'cat /srv/index.html'), 'hello')
    t.match(await inside('two', 'echo > /etc/app.conf'), /Read-only/)
    t.match(await inside('two', 'dd if=/dev/zero of=/srv/large bs=1M count=20'), /No space left/)
    define('link', WAIT, { files: [{ source: 'escape', path: '/node' }], filesImage: 'files' })
    change('link', startedReplica)
    await until(() => /a link that points outside them/.test(status('link').problem))
  }
)

t.test('a replica has the restrictions and the rights that its service says', async t => {
  await start('tight', {
    container: {
      readOnly: true,
      tmpfs: [{ path: '/scratch', sizeMiB: 1 }],
      capDrop: ['ALL'],
      hostname: 'mine',
      extraHosts: [{ name: 'old_db', address: '192.0.2.7' }]
    }
  })
  t.match(await inside('tight', 'touch /x'), /Read-only/)
  t.equal(await inside('tight', 'touch /scratch/x; hostname; grep old_db /etc/hosts'), 'mine\n192.0.2.7 old_db')
  t.match(await inside('tight', 'grep CapBnd /proc/self/status'), /\s0{16}$/)
  await start('more', { rights: { capAdd: ['NET_ADMIN'], devices: [{ source: '/dev/zero', path: '/dev/other' }] } })
  t.equal(await inside('more', 'ip link set lo mtu 1400 && head -c 3 /dev/other | wc -c'), '3')
  t.match(await inside('more', 'mount -t tmpfs none /bin'), /permi/i)
  await start('all', { rights: { privileged: true } })
  t.equal(await inside('all', 'mkdir /m; mount -t tmpfs none /m && test -c /dev/loop-control && echo yes'), 'yes')
})

t.test('a job runs once, and its exit code outlives a reboot', async t => {
  define('job', 'echo ran >> /traces/job; exit 3', { job: true, rights: TRACED })
  change('job', startedReplica)
  await until(() => hasEnded('job'))
  await node.revoke('stopping')
  rmSync('guests/job/container/run.json')
  node.grant()
  change('job', definition => startedReplica(stoppedReplica(definition)))
  await until(() => hasEnded('job'))
  t.match(status('job').exit, { code: 3, outcome: 'failed' })
  t.equal(trace('job'), 'ran\n')
})

t.test('a job goes on when the role restarts, and is not repeated when its node does', async t => {
  define('long', `trap exit TERM; echo ran >> /traces/long; ${WAIT}`, { job: true, rights: TRACED })
  change('long', startedReplica)
  await until(() => trace('long') !== '')
  await restart()
  await reaches('long', 'running')
  await restart(true)
  await until(() => hasEnded('long'))
  t.match(status('long').exit, { code: 255, outcome: 'interrupted' })
  t.equal(trace('long'), 'ran\n')
})

t.test('a job whose program is missing has failed, and says why', async t => {
  define('none', '', { job: true, container: { command: ['/missing'] } })
  change('none', startedReplica)
  await until(() => hasEnded('none'))
  t.match(status('none'), { exit: { code: 127, outcome: 'failed' }, problem: /missing/ })
})

t.test('a replica that crashes tells its exit code and its restarts', async t => {
  define('crash', 'exit 7')
  change('crash', startedReplica)
  await until(() => status('crash').restarts > 0)
  t.match(status('crash'), { phase: 'starting', exit: { code: 7, outcome: 'failed' } })
})

t.test('the next replica is prepared meanwhile, and gets the volume when a removed one has shut down', async t => {
  put('data', { ...volumeDefinition(16), installed: true, install: 1 }, 'volume.data')
  const spec = { volumes: [{ name: 'data', path: '/data' }], rights: TRACED, container: { stopSeconds: 600 } }
  const slowly = 'echo > /traces/asked; until [ -e /traces/go ]; do sleep 0.02; done; echo closed > /data/state; exit'
  define('old', `trap '${slowly}' TERM; echo open > /data/state; ${WAIT}`, spec)
  change('old', startedReplica)
  await reaches('old', 'running')
  define('new', `trap exit TERM; cp /data/state /traces/found; ${WAIT}`, spec, { revision: '2' })
  await reaches('new', 'prepared')
  drop('old')
  change('new', startedReplica)
  await until(() => trace('asked') !== '' && (facts()['new'] as GuestFact).state === 'starting')
  writeFileSync(join(traces, 'go'), '')
  await until(() => trace('found') !== '')
  t.equal(trace('found'), 'closed\n')
  t.notOk(existsSync('disks/old'), 'the old one has left no disk')
  await until(() => facts()['old'] === undefined)
})

const UNLIMITED = { runtime: {}, container: { memoryMiB: undefined } }
const wasKilled = (id: string): boolean => countRecentKills(join(home, 'guests', id)) > 0
const sharedLimitMiB = (): number => memoryLimitOf(sharedCgroupOf(join(home, 'guests'))) / 1_048_576
/** Start a replica whose limit leaves only that much beside the default reserve. */
const leaveOnly = async (id: string, mib: number): Promise<void> =>
  await start(id, { container: { memoryMiB: Math.floor(totalmem() / 1_048_576) - 1_024 - mib } })

t.test('shared memory shrinks for a guest with a limit without a kill, and returns when that has gone', async t => {
  // A process that asks for memory while the victim still ends could make the kernel kill another one.
  const idle = 'trap exit TERM; sleep 3600 & wait'
  define('quiet', idle, UNLIMITED)
  change('quiet', startedReplica)
  await reaches('quiet', 'running')
  // dd keeps its buffer while nobody reads the rest.
  const hold = 'dd if=/dev/zero bs=300M count=1 | { head -c 1 > /dev/null; echo yes > /traces/held; sleep 3600; }'
  define('large', `test -e /traces/held || ${hold} & ${idle}`, { ...UNLIMITED, rights: TRACED })
  change('large', startedReplica)
  await until(() => trace('held') !== '')
  await leaveOnly('limited', 256)
  await node.run('every.memory')
  t.ok(sharedLimitMiB() > 300 && sharedLimitMiB() < 400, `the limit stops above what is used: ${sharedLimitMiB()} MiB`)
  t.match(await inside('large', 'pidof dd'), /^\d+$/)
  t.same(['quiet', 'large', 'limited'].filter(wasKilled), [])
  drop('large')
  await until(() => facts()['large'] === undefined)
  await node.run('every.memory')
  t.equal(sharedLimitMiB(), 256, 'and falls to the cap when the memory is released')
  const fits = async (): Promise<boolean> =>
    /1\+0 records out/.test(await inside('quiet', 'dd if=/dev/zero of=/dev/null bs=300M count=1'))
  t.notOk(await fits())
  await until(() => wasKilled('quiet'))
  t.equal(status('quiet').restarts, 0, 'only the child was killed')
  drop('limited')
  await until(() => facts()['limited'] === undefined)
  await node.run('every.memory')
  t.ok(await fits())
})

t.test('a program that exhausts the shared memory ends as out of memory', async t => {
  await leaveOnly('most', 128)
  define('greedy', 'exec dd if=/dev/zero of=/dev/null bs=200M count=1', { ...UNLIMITED, job: true })
  change('greedy', startedReplica)
  await until(() => hasEnded('greedy'))
  t.match(status('greedy').exit, { code: 137, outcome: 'out-of-memory' })
  t.ok(wasKilled('greedy'))
})

t.test('a shared volume grows for inodes, and the disk of a replica for bytes', async t => {
  put('many', { ...volumeDefinition(16), grows: true, installed: true, install: 1 }, 'volume.many')
  const spec = { volumes: [{ name: 'many', path: '/data' }], rights: TRACED }
  await start('reader', spec)
  // At first, each has 1,024 inodes and about 11 MiB.
  define(
    'writer',
    `trap exit TERM; echo -n x >> /traces/runs; cd /data
    until touch $(seq 1500) 2> /dev/null; do sleep 0.2; done
    until head -c 30000000 /dev/zero > /large; do sleep 0.2; done; echo yes > /traces/grown; ${WAIT}`,
    spec
  )
  change('writer', one => startedReplica({ ...one, grows: true }))
  await until(() => trace('grown') !== '' && status('reader').phase === 'running')
  t.equal(await inside('reader', 'ls /data | wc -l'), '1500')
  await until(() => ['many', 'writer'].every(id => Number((facts()[id] as GuestFact).sizeMiB) > 16))
  t.match(trace('runs'), canGrowMounted() ? /^x$/ : /^xxx+$/, 'it is restarted only where the kernel needs that')
  t.has(status('writer'), { restarts: 0, problem: '' })
})

t.test('a writer that is faster than a step of growth waits for it', { skip: !findProgram('mkfs.btrfs') }, async t => {
  const { PATH } = process.env
  const slow = `#!/bin/sh\nPATH='${PATH}'; [ "$1" = --set-capacity ] && mkdir "$0.once" && sleep 6; exec losetup "$@"`
  writeFileSync(join(home, 'losetup'), slow, { mode: 0o755 })
  process.env['PATH'] = `${home}:${PATH}`
  t.teardown(() => {
    process.env['PATH'] = PATH
  })
  // Only btrfs grows in use on every host.
  put('fast', { ...volumeDefinition(384), backup: 'daily', grows: true, installed: true, install: 1 }, 'volume.fast')
  await start('copier', { volumes: [{ name: 'fast', path: '/data' }] })
  const write = 'for part in $(seq 55); do fallocate -l 20M /data/$part || exit; sleep 0.05; done; echo written'
  t.equal(await inside('copier', write), 'written')
})

t.test('a node that returns deletes the replicas that were removed meanwhile, and keeps nothing', async t => {
  await start('gone')
  await node.revoke('stopping')
  drop('gone')
  node.grant()
  await until(() => !existsSync('guests/gone'))
  t.notOk(existsSync('disks/gone'))
})

t.test('a clone writes neither to a volume nor to its node, and its copy goes with its resource', async t => {
  const installed = { ...volumeDefinition(16), installed: true, install: 1 }
  const mounting = (name: string) => ({ volumes: [{ name, path: '/data' }] })
  put('real', installed, 'volume.real')
  await start('db', { ...mounting('real'), rights: TRACED })
  await inside('db', 'echo first | tee /data/rows > /traces/rows')
  put('copy', { ...installed, copy: { set: 'one', count: 1, of: 'real', freezeSeconds: 600 } }, 'volume.copy')
  await until(() => copyStatus(facts()['copy']).copiedAt !== undefined)
  const hostPaths = [...TRACED.hostPaths, { source: join(traces, 'rows'), path: '/rows', readOnly: false }]
  define('clone', `trap exit TERM; ${WAIT}`, { ...mounting('copy'), rights: { hostPaths, privileged: true } })
  change('clone', one => startedReplica({ ...one, replica: { ...(one['replica'] as object), isClone: true } }))
  await reaches('clone', 'running')
  const files = '/data/rows /traces/rows /rows'
  t.equal(
    await inside('clone', `echo second | tee -a ${files} > /dev/null; echo $(cat ${files})`),
    'first second first second first second'
  )
  t.match(await inside('clone', 'mount -t tmpfs none /bin'), /permi/i)
  drop('clone')
  drop('copy')
  await until(() => !existsSync('disks/copy') && !existsSync('disks/clone'))
  t.equal(await inside('db', 'cat /data/rows /traces/rows'), 'first\nfirst')
})

const output = (id: string): string => readFileSync(`guests/${id}/container/output.log`, 'utf8')
/** As under Docker, a signal that comes before its handler is lost, and the container is killed after this time. */
const BRIEF = { stopSeconds: 1 }

t.test('as under Docker, a replica has pipes and an empty input, unless it asks for more', async t => {
  const script = 'su app -c "echo term=$TERM > /dev/stdout"; readlink /proc/1/fd/0; readlink /proc/1/fd/1 >&2'
  const cases = { plain: {}, open: { stdinOpen: true }, terminal: { tty: true } }
  for (const [id, runtime] of Object.entries(cases)) {
    define(id, `${id === 'terminal' ? 'echo term=$TERM; tty' : script}; exit`, { job: true, runtime })
    change(id, startedReplica)
  }
  await until(() => Object.keys(cases).every(hasEnded))
  for (const line of [/stdout F term=\n/, /stdout F \/dev\/null/, /stderr F pipe:/]) t.match(output('plain'), line)
  t.match(output('open'), /stdout F pipe:/)
  t.match(output('terminal'), /term=xterm.*\/dev\/pts\/0/s)
})

t.test('a replica has the first process, groups and limits of its runtime options', async t => {
  const runtime = {
    init: true,
    groupAdd: ['audio', '500'],
    pidsLimit: 99,
    cpuLimit: 0.75,
    sysctls: { 'net.core.somaxconn': '777' },
    ulimits: { nofile: { soft: 300, hard: 400 }, fsize: { soft: -1, hard: -1 } },
    tmpfsOptions: { '/b': ['exec'] }
  }
  const tmpfs = [{ path: '/a' }, { path: '/b' }]
  await start('set', { runtime, container: { ...BRIEF, runAs: 'app', cpus: 1, tmpfs } })
  t.equal(await inside('set', 'grep " /[ab] .*noexec" /proc/mounts | cut -d " " -f 2'), '/a')
  const place = { directory: join(home, 'guests/set'), vm: rows.get('set')?.definition }
  t.match(await shell(place as never, '', { command: ['missing'] }), { code: 126, stderr: /not found/ })
  const SHOW = 'echo $(cat /proc/1/comm /proc/sys/net/core/somaxconn; id -G; ulimit -Hn; ulimit -f)'
  t.equal(await inside('set', SHOW), 'docker-init 777 70 29 500 400 unlimited')
  // `runc exec` may raise the soft limit of its own program to the hard one: opencontainers/runc#4195.
  t.match(await inside('set', 'cat /proc/1/limits'), /^Max open files +300 +400 /m)
  t.match(
    await inside('set', 'cd /sys/fs/cgroup; cat pids.max pids/pids.max cpu.max cpu/cpu.cfs_quota_us'),
    /^99$.*^75000\b/ms
  )
})

t.test('setuid works in a replica unless it forbids that, and only root of the node reaches such files', async t => {
  const container = { ...BRIEF, runAs: 'app' }
  await start('free', { runtime: {}, container })
  await start('bound', { runtime: { noNewPrivileges: true }, container })
  const SU = '/setuid/su -c true < /dev/null'
  t.match(await inside('free', SU), /password/i)
  t.match(await inside('bound', SU), /must be suid/)
  const unpacked = readdirSync('unpacked-images').map(name => `unpacked-images/${name}`)
  for (const path of ['guests/free', 'disks/free', ...unpacked]) t.equal(statSync(path).mode & 0o077, 0, path)
})

t.test('a replica can make harmless devices among its files, and opens no others', async t => {
  await start('jail', { runtime: {}, container: BRIEF })
  t.equal(await inside('jail', 'mknod /null c 1 3 && echo > /null'), '')
  t.match(await inside('jail', 'mknod /unused b 60 0 && cat /unused'), /can't open.*not permitted/)
  t.match(await inside('jail', 'hostname'), /^[0-9a-f]{12}$/)
})

t.test('a temporary server does not make a replica healthy, and a worker needs no open port', async t => {
  const order = { services: [{ name: 'db', port: 5_432 }] }
  const specOf = (check: string, intervalSeconds: number) => ({
    runtime: {},
    rights: TRACED,
    container: { ...BRIEF, healthCheck: { command: ['/bin/sh', '-c', check], intervalSeconds, retries: 100 } }
  })
  const entry = 'httpd -p 127.0.0.1:5433; touch /up; until [ -e /done ]; do sleep 0.05; done; exec httpd -f -p 5432'
  define('slow', entry, specOf('test -e /up && echo >> /traces/passes', 1), order)
  define('worker', WAIT, specOf('true', 1), order)
  define('early', WAIT, specOf('echo >> /traces/early', 3_600), order)
  for (const id of ['slow', 'worker', 'early']) change(id, startedReplica)
  await reaches('early', 'running')
  await until(() => status('worker').health === 'healthy' && trace('passes').length >= 2)
  t.same([status('slow').health, status('early').health, trace('early')], ['starting', 'starting', ''])
  await inside('slow', 'touch /done')
  await inside('early', 'httpd -p 5432')
  await until(() => ['slow', 'early'].every(id => status(id).health === 'healthy'))
})

t.test('a replica whose program has died is not healthy while its exit code is awaited', async t => {
  const healthCheck = { command: ['/bin/sh', '-c', 'true'], intervalSeconds: 1, retries: 100 }
  await start('dying', { container: { ...BRIEF, healthCheck } })
  await until(() => status('dying').health === 'healthy')
  const { pid } = JSON.parse(readFileSync('guests/dying/container/run.json', 'utf8'))
  const monitor = Number(/^PPid:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])
  process.kill(monitor, 'SIGSTOP')
  process.kill(pid, 'SIGKILL')
  await until(() => status('dying').health !== 'healthy')
  t.match(facts()['dying'], { state: 'running', health: 'starting' })
  process.kill(monitor, 'SIGCONT')
})

t.test('a server that exits with 0 is restarted, unlike a setup script or one whose policy says otherwise', async t => {
  const healthCheck = { command: ['/bin/sh', '-c', 'test -e /up'], intervalSeconds: 1, retries: 100 }
  const script = 'touch /up; until rm /end 2> /dev/null; do sleep 0.05; done'
  const specOf = (runtime = {}) => ({ runtime, container: { ...BRIEF, healthCheck } })
  define('server', `httpd -p 5432; ${script}`, specOf())
  define('chosen', `httpd -p 5432; ${script}`, specOf({ mayFinish: true }))
  define('setup', script, specOf())
  const ids = ['server', 'chosen', 'setup']
  for (const id of ids) change(id, startedReplica)
  await until(() => ids.every(id => status(id).health === 'healthy'))
  for (const id of ids) await inside(id, 'touch /end')
  await until(() => ids.every(id => hasEnded(id) || status(id).restarts > 0))
  t.same(ids.filter(hasEnded), ['chosen', 'setup'])
})

const NETWORK = 'readlink /proc/1/ns/net; hostname; cat /etc/resolv.conf'

t.test('a replica can use the network of its node and all system calls, but its clone cannot', async t => {
  const spec = { runtime: { hostNetwork: true, unconfined: true }, container: BRIEF }
  await start('host', spec)
  await start('apart', spec, { isClone: true })
  const namespace = readlinkSync('/proc/self/ns/net')
  t.equal(await inside('host', NETWORK), `${namespace}\n${hostname()}\n${readFileSync('/etc/resolv.conf')}`.trim())
  t.notMatch(await inside('apart', NETWORK), namespace)
  const filtersOf = async (id: string) => Number(await inside(id, 'grep Seccomp_filters /proc/1/status | cut -f 2'))
  t.equal((await filtersOf('apart')) - (await filtersOf('host')), 1)
})

t.test('a replica waits for the service whose network it uses, and follows it without a crash', async t => {
  const spec = { runtime: { networkOf: 'vpn' }, container: BRIEF }
  define('member', `trap exit TERM; hostname > /traces/joined; ${WAIT}`, { ...spec, rights: TRACED })
  change('member', startedReplica)
  await until(() => /is waiting for the service vpn/.test(status('member').problem))
  for (const id of ['first', 'second', 'third']) {
    await start(id, { ...spec, container: { ...BRIEF, hostname: id } }, { service: 'vpn' })
    await until(() => trace('joined') === `${id}\n`)
    await reaches('member', 'running')
    t.equal(await inside('member', NETWORK), await inside(id, NETWORK))
    t.has(status('member'), { restarts: 0, problem: '' })
    drop(id)
  }
})

t.test('lost routes, an emptied image and an emptied volume are named, and the image is unpacked again', async t => {
  const named = async (cause: RegExp) =>
    await until(String(cause), async () =>
      (await node.problems()).find(one => one.object === 'vm/harmed' && cause.test(one.cause))
    )
  put('rows', { ...volumeDefinition(16), installed: true, install: 1 }, 'volume.rows')
  await start('harmed', { volumes: [{ name: 'rows', path: '/data' }], container: BRIEF })
  const place = { directory: join(home, 'guests/harmed') }
  const run = readRun(place)
  if (run === null) throw new Error('it has no run record')
  const ip = (input: string) => execFileSync('nsenter', ['-t', `${run.pid}`, '-n', 'ip', '-batch', '-'], { input })
  // This node has no networks, so the container gets its routes by hand.
  ip('link add v up type bridge\na add 10.0.0.1/8 dev v\nr add 10.208.0.0/23 via 10.0.0.254\n')
  const subnet = { first: 0x0ad0_0000, last: 0x0ad0_03ff, prefix: 22 }
  const routes = foreignRoutes(subnet, routesOf(run.pid) ?? []).map(({ text }) => text)
  t.strictSame(routes, ['10.208.0.0/23 via 10.0.0.254 dev v'])
  writeRun(place, { ...run, routes })
  ip('r flush table main\n')
  t.equal((await named(/has lost its route 10.208.0.0\/23/)).type, 'guest-impaired')
  execFileSync('find', [join(home, 'unpacked-images'), '-type', 'f', '-delete'])
  await start('next', { container: BRIEF })
  t.equal(await inside('next', 'cat /etc/group'), 'audio:x:29:')
  t.equal((await named(/the files of its image were deleted/)).type, 'guest-impaired')
  rmSync(join(place.directory, 'container/mounts/volume-rows/data'), { recursive: true })
  t.match(await named(/has lost its data directory/), {
    type: 'disk-deleted',
    remedy: /volume restore rows --empty rows$/
  })
  t.strictSame(
    (await node.problems()).filter(({ object }) => object === 'vm/next'),
    []
  )
})
