/** Real containers: they answer on the network, outlive this process, and are found again. */

import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { until } from '../../../../../../test/rig/until.ts'
import type { GuestLink, ImageFile, Process } from '../../../src/hypervisor/driver.ts'
import { container } from '../../../src/hypervisor/drivers/container/driver.ts'
import { readRun, writeRun } from '../../../src/hypervisor/drivers/container/run-record.ts'
import { createContainer } from '../../../src/hypervisor/drivers/container/runtime.ts'
import { packTree, unpackTree } from '../../../src/hypervisor/os/tar.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { restoreVm } from '../../../src/shared/vm.ts'
import { dockerArchive, imageFile, type TarEntry, tarArchive } from '../../support/tar-archive.ts'

const BUSYBOX = '/bin/busybox'
const skip = (await container.problem()) ?? (existsSync(BUSYBOX) ? false : 'busybox-static is not installed')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const directory = mkdtempSync(join(tmpdir(), 'hm-containers-'))
const guests: Guest[] = []
t.teardown(async () => {
  for (const guest of guests) await container.undefine(guest)
  rmSync(directory, { recursive: true })
})

const program: TarEntry = { type: 'file', name: 'bin/busybox', text: readFileSync(BUSYBOX) }
const shell: TarEntry = { type: 'link', name: 'bin/sh', text: '/bin/busybox' }
const system = imageFile(
  join(directory, 'system.tar'),
  tarArchive([
    program,
    shell,
    { type: 'file', name: 'srv/index.html', text: 'hello from a container\n' },
    { type: 'file', name: 'old/x' },
    { type: 'file', name: 'old/y' }
  ])
)
const image = imageFile(
  join(directory, 'image.tar'),
  dockerArchive(
    {
      Entrypoint: ['/bin/sh', '-c'],
      Cmd: ['echo "$GREETING $(id -u) $PWD $(hostname)"; exit 3'],
      User: 'www:34',
      Env: ['GREETING=hello'],
      WorkingDir: '/srv'
    },
    [[program, shell], [{ type: 'file', name: 'etc/passwd', text: 'www:x:33:33::/:/bin/sh\n' }]]
  )
)

function guestOf(id: string, image: ImageFile, definition: object, links: readonly GuestLink[] = []): Guest {
  const vm = restoreVm(id, id, { driver: 'container', memoryMiB: 32, install: 1, ...definition })
  const guest = {
    vm,
    image,
    links,
    disks: join(directory, 'disks', id),
    directory: join(directory, 'guests', id),
    signal: AbortSignal.timeout(60_000),
    log: () => {}
  }
  for (const path of [guest.disks, guest.directory]) mkdirSync(path, { recursive: true })
  guests.push(guest)
  return guest
}

async function begin(guest: Guest): Promise<void> {
  await container.define(guest)
  await container.start(guest)
}

const reaches = async (guest: Guest, state: Process['process']): Promise<Process> =>
  await until(state, async () => {
    const found = await container.status(guest)
    return found.process === state && found
  })

const NEW_RUN = {
  startedAt: 0,
  pid: 0,
  ticks: '',
  failures: 0,
  isSystem: false,
  stopSignal: '',
  isAsked: false
} as const

const busybox = (...command: readonly string[]) => ({ command: [BUSYBOX, ...command], run: 1 })

t.test('containers answer each other on their network', async t => {
  const one = `hmc${process.pid}a`
  const other = `hmc${process.pid}b`
  // It is gone with the containers, unless something fails.
  t.teardown(() => {
    if (existsSync(`/sys/class/net/${one}`)) execFileSync('ip', ['link', 'delete', one])
  })
  execFileSync('ip', ['link', 'add', one, 'type', 'veth', 'peer', 'name', other])
  const link = (device: string, last: number): GuestLink => ({
    device,
    mac: `02:00:00:00:00:0${last}`,
    address: `10.9.8.${last}`,
    prefix: 24,
    gateway: '10.9.8.1',
    mtu: 1_400,
    network: 'lan',
    nameServers: ['10.9.8.1']
  })
  const server = guestOf('server', system, busybox('httpd', '-f', '-h', '/srv'), [link(one, 2)])
  const client = guestOf('client', system, busybox('wget', '-q', '-O', '/answer', 'http://10.9.8.2/'), [link(other, 3)])
  for (const guest of [server, client]) await container.provision(guest)
  await begin(server)
  await begin(client)
  t.match(await reaches(client, 'none'), { ended: 1 })
  t.equal(readFileSync(join(client.disks, 'root/upper/answer'), 'utf8'), 'hello from a container\n')
  t.match(await container.status(server), { process: 'running', run: 1 })
})

t.test('the image says what runs, and a container that fails is started again after a pause', async t => {
  const guest = guestOf('web shop', image, { run: 1 })
  await container.provision(guest)
  await begin(guest)
  t.match(await reaches(guest, 'none'), { ended: 0 })
  t.equal(await text(await container.console(guest)), 'hello 33 /srv web-shop\r\n')
  const failure = { message: 'its program has ended with exit code 3; restarting in 1 s' }
  await t.rejects(container.start(guest), failure)
  for (;;) {
    await container.define(guest)
    const problem = await container.start(guest).then(
      () => '',
      (error: Error) => error.message
    )
    if (problem === '') break
    t.equal(problem, failure.message)
    await delay(100)
  }
  await reaches(guest, 'none')
  await t.rejects(container.start(guest), { message: /restarting in 2 s/ })
  // Another order does not wait.
  const again = { ...guest, vm: { ...guest.vm, run: 2 } }
  await begin(again)
  await reaches(again, 'none')
  t.notMatch(readFileSync('/proc/self/mountinfo', 'utf8'), 'guests/web\\040shop', 'nothing stays mounted')
})

t.test('a pipe in the place of a file in its system does not stop the node', async t => {
  const guest = guestOf('pipe', system, busybox('mkfifo', '/etc/passwd'))
  await container.provision(guest)
  await begin(guest)
  t.match(await reaches(guest, 'none'), { ended: 1 })
  await container.define(guest)
})

t.test('a container whose start was interrupted is stopped, and started afresh', async t => {
  const guest = guestOf('interrupted', system, { run: 1 })
  await container.provision(guest)
  await container.define(guest)
  // As after a crash: its program waits, and nobody will let it go on.
  writeRun(guest, { ...NEW_RUN, run: 1 })
  const pid = await createContainer(guest)
  t.match(await container.status(guest), { process: 'incoming' })
  for (const known of [0, pid]) {
    writeRun(guest, { ...NEW_RUN, run: 1, pid: known })
    t.throws(() => container.execute?.(guest, { command: ['/bin/sh'] }), /has not started/, 'nothing runs beside runc')
  }
  await container.stop(guest)
  t.notOk(existsSync(`/proc/${pid}`))
  await begin(guest)
  // It runs, and the crash came before that was written down.
  writeRun(guest, { ...NEW_RUN, run: 1 })
  t.match(await container.status(guest), { process: 'running', run: 1 })
  t.not(readRun(guest)?.pid, 0)
})

t.test('the driver reports a wrong command, and a container that runs out of memory', async t => {
  const missing = guestOf('missing', system, { command: ['/bin/missing'], run: 1 })
  await container.provision(missing)
  await t.rejects(begin(missing), { message: /\/bin\/missing.*no such file/ })
  const large = guestOf('large', system, busybox('dd', 'bs=100M', 'if=/dev/zero', 'of=/dev/null'))
  await container.provision(large)
  await begin(large)
  await reaches(large, 'none')
  await t.rejects(container.start(large), { message: /needed more memory than the container may use/ })
})

t.test('a container has a shell on its console, and can be shut down and stopped', async t => {
  const guest = guestOf('shell', system, { run: 4 })
  await container.provision(guest)
  await begin(guest)
  const terminal = await container.console(guest)
  await terminal.resize?.({ rows: 31, columns: 101 })
  terminal.write('echo; echo $((6 * 7)) $(stty size); exit 9\n')
  t.match(await text(terminal), /^42 31 101\r$/m)
  t.equal(terminal.exitCode, 9)
  t.match(await container.status(guest), { process: 'running', run: 4 })
  // A shell ignores the signal, as the first process of a container does without a handler.
  await container.shutdown(guest)
  t.match(await container.status(guest), { process: 'running', run: 4 })
  await container.shutdown(guest)
  t.match(await reaches(guest, 'none'), { ended: 0 })
  const handler = guestOf('handler', system, busybox('sh', '-c', 'trap "exit 5" TERM; while :; do sleep 0.01; done'))
  await container.provision(handler)
  await begin(handler)
  await container.shutdown(handler)
  t.match(await reaches(handler, 'none'), { ended: 0 })
  await begin(handler)
  await container.stop(handler)
  t.match(await container.status(handler), { process: 'none', ended: 0 })
})

t.test('the changes of a container move to another node, including its deletions', async t => {
  const change = 'rm -r old; mkdir old; echo new > old/z; chown 5:6 old/z; rm srv/index.html; ln old/z link'
  const guest = guestOf('mover', system, busybox('sh', '-c', `export PATH=/bin; busybox --install /bin; ${change}`))
  await container.provision(guest)
  await begin(guest)
  await reaches(guest, 'none')
  const next = guestOf('moved', system, busybox('sh', '-c', 'ls old srv; stat -c %u:%g:%h old/z; ls / | grep link'))
  await unpackTree(Readable.from(packTree(guest.disks, guest.signal)), next.disks, next.signal)
  await container.deprovision(guest)
  t.same(readdirSync(guest.disks), [])
  await begin(next)
  t.match(await reaches(next, 'none'), { ended: 1 })
  t.equal(await text(await container.console(next)), 'old:\r\nz\r\n\r\nsrv:\r\n5:6:2\r\nlink\r\n')
})
