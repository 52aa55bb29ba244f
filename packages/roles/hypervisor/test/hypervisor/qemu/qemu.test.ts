/**
 * The driver `qemu` with real guests. Where KVM does not work, they are emulated, so nothing waits for a time, and one
 * guest boots for all that needs a whole system. The others panic, or only have a boot sector.
 */

import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Duplex } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { harness } from '@hivemind/role/harness'
import t, { type Test } from 'tap'
import { until } from '../../../../../../test/rig/until.ts'
import type { ImageFile, Process } from '../../../src/hypervisor/driver.ts'
import { limitConsoleLog } from '../../../src/hypervisor/drivers/qemu/console.ts'
import { driver } from '../../../src/hypervisor/drivers/qemu/driver.ts'
import { findProcess, processId } from '../../../src/hypervisor/drivers/qemu/qemu-process.ts'
import { snapshots } from '../../../src/hypervisor/drivers/qemu/snapshots.ts'
import { role } from '../../../src/hypervisor/index.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import type { GuestFact } from '../../../src/shared/facts.ts'
import { type PublishedVm, restoreVm } from '../../../src/shared/vm.ts'
import { guestImage, lacksForGuests } from '../../support/guest-image.ts'
import { storedVm } from '../../support/records.ts'

const skip = lacksForGuests() || (await driver.problem()) || false

/** Its path is longer than that of a unix socket can be. */
function makeGuest(t: Test, image: ImageFile, definition: Partial<PublishedVm> = {}): Guest {
  const base = mkdtempSync(join(tmpdir(), `hm-qemu-${'x'.repeat(100)}-`))
  const disks = join(base, 'disks')
  const directory = join(base, 'run')
  for (const path of [disks, directory]) mkdirSync(path)
  const guest: Guest = {
    vm: storedVm(restoreVm('V1', 'web, first', { memoryMiB: 128 }), { install: 1, run: 1, ...definition }),
    disks,
    directory,
    image,
    links: [],
    signal: AbortSignal.timeout(300_000),
    log: (_level, text) => t.comment(text)
  }
  t.teardown(async () => {
    await driver.stop(guest)
    rmSync(base, { recursive: true })
  })
  return guest
}

const reaches = async (guest: Guest, state: Process['process']): Promise<Process> =>
  await until(state, async () => {
    const found = await driver.status(guest)
    return found.process === state && found
  })

/** Wait until a guest writes something, from now on. */
const written = (console: Duplex, text: RegExp): Promise<void> =>
  new Promise((resolve, reject) => {
    let all = ''
    const read = (chunk: Buffer): void => {
      all += chunk.toString()
      if (!text.test(all)) return
      console.off('data', read)
      resolve()
    }
    console.on('data', read)
    console.once('end', () => reject(new Error(`the guest ended after: ${all}`)))
  })

/** The shell asks for the position of the cursor when it is ready. What is typed before that can be lost. */
const PROMPT = /# .\[6n/
const DONE = /done.*# .\[6n/s

t.test('a guest outlives the role, shuts down by itself, and goes back to a snapshot', { skip }, async t => {
  const { kernel, parameters } = await guestImage(t)
  const image = { sha256: 'k', format: 'kernel', path: join(kernel, '..'), parameters } as const
  const guest = makeGuest(t, image, {
    disks: [
      { name: 'root', sizeMiB: 0 },
      { name: 'data', sizeMiB: 10 }
    ]
  })
  await driver.provision(guest)
  await driver.define(guest)
  await driver.start(guest)
  const console = await driver.console(guest)
  await written(console, PROMPT)

  const type = async (command: string, answer: RegExp): Promise<void> => {
    const done = written(console, answer)
    console.write(`${command}\n`)
    await done
  }
  await type('echo before > /dev/vdb; sync; echo do""ne', DONE)
  // What an interrupted snapshot has left in QEMU.
  const running = await findProcess(guest)
  await running?.qmp.execute('blockdev-add', { driver: 'null-co', 'node-name': 'snapshot-1' })
  await snapshots.create(guest, 'first')
  await t.rejects(snapshots.create(guest, 'first'), { message: /there is a snapshot "first" already/ })
  await t.rejects(snapshots.restore(guest, 'first'), { message: /runs; stop it first/ })
  await type('echo after > /dev/vdb; sync; echo do""ne', DONE)

  // As if the role had ended: nobody is told that the guest shuts down.
  const pid = processId(guest)
  ;(await findProcess(guest))?.qmp.close()
  await type('poweroff', /Power down/)
  t.equal(processId(guest), pid)
  t.match(await reaches(guest, 'none'), { ended: 1 })

  const content = (): string => {
    const raw = join(guest.directory, 'raw')
    execFileSync('qemu-img', ['convert', '-O', 'raw', join(guest.disks, 'data.qcow2'), raw])
    return readFileSync(raw, 'utf8').split('\n')[0] ?? ''
  }
  t.equal(content(), 'after')
  await snapshots.restore(guest, 'first')
  t.equal(content(), 'before')
  t.match(await snapshots.list(guest), [{ name: 'first' }])
  await driver.deprovision(guest)
  t.same(readdirSync(guest.disks), [])
})

/** Writes "ok" to the serial port, again and again: mov dx, 0x3f8; mov al, 'o'; out dx, al; and so on. */
const PROGRAM = Buffer.from('baf803b06feeb06beeebf8', 'hex')

/** A disk that boots at once. */
function bootSector(t: Test): ImageFile {
  const directory = mkdtempSync(join(tmpdir(), 'hm-qemu-image-'))
  t.teardown(() => {
    rmSync(directory, { recursive: true })
  })
  const content = Buffer.alloc(1_048_576)
  PROGRAM.copy(content)
  content.writeUInt16LE(0xaa55, 510)
  const path = join(directory, 'image, raw')
  writeFileSync(path, content)
  return { sha256: createHash('sha256').update(content).digest('hex'), format: 'raw', path, parameters: '' }
}

t.test('a crashed guest can be started again, and the image stays as it is', { skip }, async t => {
  const image = bootSector(t)
  const guest = makeGuest(t, image, { userData: '#!/bin/sh\n' })
  const boot = async (): Promise<void> => {
    await driver.define(guest)
    await driver.start(guest)
    const console = await driver.console(guest)
    await written(console, /okok/)
    console.destroy()
  }
  await driver.provision(guest)
  await boot()
  const seed = join(guest.directory, 'seed.iso')
  t.equal(execFileSync('isoinfo', ['-R', '-i', seed, '-x', '/user-data'], { encoding: 'utf8' }), '#!/bin/sh\n')

  const log = join(guest.directory, 'console.log')
  await until(() => statSync(log).size > 1_000)
  limitConsoleLog(guest, 1_000)
  t.match(readFileSync(`${log}.old`, 'latin1'), /^[ok]{1000}$/)
  await until(() => statSync(log).size !== 0)
  t.match(readFileSync(log, 'latin1'), /^[ok]/, 'QEMU goes on at the beginning, without a hole before it')

  const pid = processId(guest) ?? 0
  await driver.start(guest)
  t.equal(processId(guest), pid, 'a second start changes nothing')
  process.kill(pid, 'SIGKILL')
  t.match(await reaches(guest, 'none'), { ended: 0 })
  await boot()
  t.match(await driver.status(guest), { process: 'running', run: 1 })
  const { cpuSeconds = 0, memoryBytes = 0 } = driver.usage?.(guest) ?? {}
  t.ok(cpuSeconds > 0 && memoryBytes > 10_000_000, `it uses ${cpuSeconds} s and ${memoryBytes} bytes`)
  await driver.stop(guest)
  t.match(await driver.status(guest), { process: 'none', ended: 0 })
  t.equal(createHash('sha256').update(readFileSync(image.path)).digest('hex'), image.sha256)

  const other = { ...guest, image: { ...image, sha256: 'other' } }
  await t.rejects(driver.start(other), { message: /installed from the image .* set that image again/ })
})

const WITH_DATA = {
  wanted: 'running',
  installed: true,
  disks: [
    { name: 'root', sizeMiB: 0 },
    { name: 'data', sizeMiB: 1 }
  ]
} satisfies Partial<PublishedVm>

t.test('a deleted disk is reported, is saved by a snapshot, and is not replaced by an empty one', { skip }, async t => {
  const guest = makeGuest(t, bootSector(t), { ...WITH_DATA, made: 1 })
  const disk = join(guest.disks, 'data.qcow2')
  const mark = join(guest.disks, 'disk-data.made')
  const code = async (): Promise<string | undefined> => (await driver.status(guest)).problemCode
  await driver.provision(guest)
  execFileSync('qemu-io', ['-c', 'write -P 7 0 4k', disk])
  await driver.define(guest)
  await driver.start(guest)
  rmSync(mark) // Release 0.1.4 made none.
  t.equal(await code(), undefined)

  rmSync(disk)
  t.equal(await code(), 'deleted-disk')
  rmSync(join(guest.disks, 'root.qcow2'))
  await snapshots.create(guest, 'rescued')
  await driver.stop(guest)
  await snapshots.restore(guest, 'rescued')
  t.doesNotThrow(() => execFileSync('qemu-io', ['-c', 'read -P 7 0 4k', disk]))
  t.equal(await code(), undefined)

  rmSync(disk)
  t.equal(await code(), 'missing-disk')
  await t.rejects(driver.start(guest), { message: /the disk "data" is missing/, problemCode: 'missing-disk' })
  await t.rejects(snapshots.create(guest, 'partial'), { message: /the disk "data" is missing/ })
  rmSync(mark)
  await driver.start(guest)
  await written(await driver.console(guest), /okok/)
  t.equal(await code(), undefined, 'it begins empty once it was given up')

  const pid = processId(guest) ?? Number.NaN
  process.kill(pid, 'SIGSTOP')
  t.equal(await until('the frozen machine', code), 'halted')
  process.kill(pid, 'SIGKILL')
})

for (const [panic, problem] of [
  [0, 'has halted in a kernel panic'],
  [-1, 'keeps rebooting after a kernel panic']
]) {
  t.test(`a guest that ${problem} is reported, until it gets another order`, { skip }, async t => {
    const { kernel, parameters: usual } = await guestImage(t)
    const parameters = `${usual} rdinit=/bin/false panic=${panic}`
    const guest = makeGuest(t, { sha256: 'k', format: 'kernel', path: join(kernel, '..'), parameters }, WITH_DATA)
    await driver.provision(guest)
    await driver.define(guest)
    await driver.start(guest)
    while ((await driver.status(guest)).problem === undefined) await delay(200, undefined, { signal: guest.signal })
    t.has(await driver.status(guest), { process: 'running', problem: `it ${problem}`, problemCode: 'halted' })
    t.equal((await driver.status({ ...guest, vm: { ...guest.vm, run: 2 } })).problem, undefined)
  })
}

t.test('snapshots are taken, listed, restored and removed with asks', { skip }, async t => {
  const directory = mkdtempSync(join(tmpdir(), 'hm-qemu-role-'))
  process.chdir(directory) // As the agent starts a role.
  const node = harness(role, { config: { port: 0 }, self: { id: 'A', name: 'a' } })
  const row = { id: 'V1', kind: 'vm', name: 'web', parent: 'A', tags: {}, keys: [], version: 1, changedIndex: 1 }
  // Without an image it only has a BIOS.
  const order = async (change: object, state: GuestFact['state']): Promise<void> => {
    node.apply({ resources: [{ ...row, definition: { memoryMiB: 32, installed: true, install: 1, ...change } }] })
    for (;;) {
      const fact = node.published.get('guests')?.['v1'] as GuestFact | undefined
      if (fact?.state === state) return
      await delay(20)
    }
  }
  const ask = async (name: string, snapshot?: string): Promise<unknown> => {
    const answer = await node.ask(name, { vm: 'V1', ...(snapshot === undefined ? {} : { snapshot }) })
    if (snapshot === undefined) return answer
    const values: unknown[] = []
    for await (const value of answer as AsyncIterable<unknown>) values.push(value)
    return values
  }
  node.grant()
  t.teardown(async () => {
    await order({ wanted: 'stopped', force: true }, 'stopped')
    await node.revoke('stopping')
    process.chdir('/')
    rmSync(directory, { recursive: true })
  })
  await order({ wanted: 'running', run: 1 }, 'running')
  t.match(await ask('snapshot', 'one'), [{}, { message: 'web: has the snapshot one' }])
  await t.rejects(ask('restore', 'one'), { message: /web runs; stop it first/ })
  await order({ wanted: 'stopped', force: true }, 'stopped')
  await ask('snapshot', 'two')
  t.match(await ask('snapshots'), [{ name: 'one', sizeMiB: 1 }, { name: 'two' }])
  t.match(await ask('restore', 'one'), [{}, { message: 'web: is reverted to the snapshot one' }])
  await ask('snapshot-remove', 'one')
  t.match(await ask('snapshots'), [{ name: 'two' }])
  await t.rejects(ask('restore', '../two'), { message: /there is no snapshot/ })
  await t.rejects(ask('snapshot', '../two'), { message: /is not a valid snapshot name/ })
})
