/**
 * Live migration of a real guest between two directories of this machine. It writes to its disk without a pause, and
 * nothing of that may be lost.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import type { Process } from '../../../src/hypervisor/driver.ts'
import { driver } from '../../../src/hypervisor/drivers/qemu/driver.ts'
import { addCredentials, CREDENTIALS } from '../../../src/hypervisor/drivers/qemu/migration/connection.ts'
import { findProcess, processId } from '../../../src/hypervisor/drivers/qemu/qemu-process.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { restoreVm } from '../../../src/shared/vm.ts'
import { lastNumber, missingNumbers, writingGuest } from '../../support/writing-guest.ts'

const skip = (await driver.problem()) ?? false
const key = Buffer.alloc(32, 1)
const base = mkdtempSync(join(tmpdir(), 'hm-migration-'))
const image = writingGuest(base)
const vm = { ...restoreVm('V1', 'web', { memoryMiB: 32 }), install: 1, run: 4, move: 2 }

function makeGuest(name: string): Guest {
  const disks = join(base, name, 'disks')
  const directory = join(base, name, 'run')
  for (const path of [disks, directory]) mkdirSync(path, { recursive: true })
  return {
    vm,
    disks,
    directory,
    image,
    links: [],
    signal: AbortSignal.timeout(300_000),
    log: (_level, text) => t.comment(text)
  }
}

const present = makeGuest('present')
const next = makeGuest('next')
t.teardown(async () => {
  for (const guest of [present, next]) await driver.stop(guest)
  rmSync(base, { recursive: true })
})

/** Wait until the guest has told a greater number. */
async function numberAbove(guest: Guest, least: number): Promise<number> {
  const serial = await driver.console(guest)
  let output = ''
  for await (const text of serial) {
    output += String(text)
    if (lastNumber(output) > least) break
  }
  return lastNumber(output)
}

const states = async (): Promise<ReadonlyArray<Process['process']>> =>
  await Promise.all([present, next].map(async guest => (await driver.status(guest)).process))

async function receive(): Promise<Readonly<Record<string, number>>> {
  await driver.deprovision(next)
  await driver.define(next)
  const ports = (await driver.migration?.receive(next, key)) ?? {}
  t.same(await states(), ['running', 'incoming'])
  return ports
}

const send = async (ports: Readonly<Record<string, number>>, withKey = key): Promise<void> =>
  await driver.migration?.send(present, { host: '127.0.0.1', ports, key: withKey })

t.test('a guest keeps running on its node when it cannot be sent', { skip }, async t => {
  await driver.provision(present)
  await driver.define(present)
  await driver.start(present)
  const ports = await receive()
  await t.rejects(send(ports, Buffer.alloc(32, 2)), { message: /TLS/ })
  process.kill(processId(next) ?? 0, 'SIGKILL')
  await t.rejects(send(ports))
  await numberAbove(present, await numberAbove(present, 0))
})

t.test('a guest that was paused when the role ended is resumed', { skip }, async t => {
  const { memory } = await receive()
  const qmp = (await findProcess(present))?.qmp
  if (qmp === undefined) throw new Error('the guest has ended')
  await addCredentials(present, qmp, key, 'client')
  await qmp.execute('migrate-set-capabilities', {
    capabilities: [{ capability: 'pause-before-switchover', state: true }]
  })
  await qmp.execute('migrate-set-parameters', { 'tls-creds': CREDENTIALS })
  await qmp.execute('migrate', { uri: `tcp:127.0.0.1:${memory}` })
  while ((await driver.status(present)).process !== 'sending') await new Promise(setImmediate)
  await driver.resume(present)
  t.equal((await driver.status(present)).process, 'running')
  await numberAbove(present, await numberAbove(present, 0))
})

/** Let a guest go on that was sent completely, and end it. @returns numbers that its disk lacks */
async function finish(from: Guest, to: Guest): Promise<readonly number[]> {
  t.same([(await driver.status(from)).process, (await driver.status(to)).process], ['held', 'held'])
  await driver.stop(from)
  await driver.resume(to)
  const last = await numberAbove(to, await numberAbove(to, 0))
  await driver.stop(to)
  const disk = join(base, 'disk')
  execFileSync('qemu-img', ['convert', '-O', 'raw', join(to.disks, 'root.qcow2'), disk])
  return missingNumbers(readFileSync(disk), last)
}

t.test('a guest resumes when the target is lost during the switchover', { skip }, async t => {
  const ports = await receive()
  const pid = processId(next) ?? 0
  const end = (await findProcess(present))?.qmp.listen(({ event, data }) => {
    if (event === 'MIGRATION' && data['status'] === 'pre-switchover') process.kill(pid, 'SIGKILL')
  })
  await t.rejects(send(ports))
  end?.()
  t.equal(processId(next), null)
  t.match(await driver.status(present), { process: 'running', move: 0 })
  await numberAbove(present, await numberAbove(present, 0))
})

t.test('a guest that was sent completely resumes here when the target is lost', { skip }, async t => {
  await send(await receive())
  process.kill(processId(next) ?? 0, 'SIGKILL')
  await driver.resume(present)
  t.match(await driver.status(present), { process: 'running', move: 0 })
  await numberAbove(present, await numberAbove(present, 0))
})

t.test('a guest moves while it writes, and loses nothing', { skip }, async t => {
  const ports = await receive()
  // The role has ended while it took a snapshot.
  const qmp = (await findProcess(present))?.qmp
  await qmp?.execute('blockdev-add', { driver: 'null-co', 'node-name': 'snapshot-0', size: 65_540 * 512 })
  await qmp?.execute('blockdev-backup', {
    'job-id': 'snapshot-0',
    device: 'disk0',
    target: 'snapshot-0',
    sync: 'full',
    speed: 65_536
  })
  await send(ports)
  t.same(await qmp?.execute('query-block-jobs'), [], 'all that it has written is on the disk of the other node')
  t.match(await driver.status(next), { run: 4, move: 2 })
  t.same(await finish(present, next), [])
})

t.test('a guest on a shared storage keeps its disks', { skip }, async t => {
  await driver.start(present)
  await numberAbove(present, 0)
  const other = { ...next, disks: present.disks }
  await driver.define(other)
  const ports = (await driver.migration?.receive(other, key)) ?? {}
  t.same(Object.keys(ports), ['memory'])
  await send(ports)
  t.same(await finish(present, other), [])
})
