/**
 * What real virtual machines are made of, and keep when they move: their memory, their processor, and the variables of
 * UEFI. `MOVES=30` is the long trial of the memory.
 */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { until } from '../../../../../../test/rig/until.ts'
import { driver } from '../../../src/hypervisor/drivers/qemu/driver.ts'
import { listenAtFreePort, PORTS } from '../../../src/hypervisor/drivers/qemu/migration/connection.ts'
import { findProcess } from '../../../src/hypervisor/drivers/qemu/qemu-process.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { restoreVm } from '../../../src/shared/vm.ts'
import { CHECKS_MEMORY, writingGuest } from '../../support/writing-guest.ts'

const MOVES = Number(process.env['MOVES'] ?? 2)
const skip = (await driver.problem()) ?? false
const features = skip === false ? ((await driver.features?.()) ?? []) : []
const key = Buffer.alloc(32, 1)
const base = mkdtempSync(join(tmpdir(), 'hm-machines-'))
const image = writingGuest(base, CHECKS_MEMORY)
t.teardown(() => rmSync(base, { recursive: true }))

/** The places of a guest on two nodes. It runs on the first one. */
async function startGuest(t: Test, definition: object): Promise<[Guest, Guest]> {
  const vm = { ...restoreVm('V1', 'web', { memoryMiB: 32, ...definition }), install: 1, run: 1, move: 1 }
  const makeGuest = (): Guest => {
    const directory = mkdtempSync(join(base, 'node-'))
    const disks = join(directory, 'disks')
    mkdirSync(disks)
    const guest = { vm, disks, directory, image, links: [], signal: new AbortController().signal, log: () => {} }
    t.teardown(async () => await driver.stop(guest))
    return guest
  }
  const first = makeGuest()
  const second = makeGuest()
  await driver.provision(first)
  await driver.define(first)
  await driver.start(first)
  return [first, second]
}

/** @returns what it has said about its progress */
async function move(from: Guest, to: Guest): Promise<readonly string[]> {
  const said: string[] = []
  await driver.deprovision(to)
  await driver.define(to)
  const ports = (await driver.migration?.receive(to, key, driver.migration.machineOf?.(from))) ?? {}
  await driver.migration?.send(from, { host: '127.0.0.1', ports, key }, text => said.push(text))
  await until(async () => (await driver.status(to)).process === 'held')
  await driver.stop(from)
  await driver.resume(to)
  return said
}

/** Whether the guest has checked all of its memory from now on, and found it intact. */
async function isIntact(guest: Guest): Promise<boolean> {
  const read = (): string => readFileSync(join(guest.directory, 'console.log'), 'latin1')
  const from = read().length
  await until(() => read().length >= from + 2)
  return !read().includes('!')
}

const ask = async (guest: Guest, command: string, input = {}): Promise<unknown> =>
  await (await findProcess(guest))?.qmp.execute(command, input)

/** Let the memory need several rounds, as over a real network: QEMU only loses what is written between later ones. */
async function slowDown(guest: Guest): Promise<void> {
  const qmp = (await findProcess(guest))?.qmp
  const limit = (bytes: number): void =>
    void qmp?.execute('migrate-set-parameters', { 'max-bandwidth': bytes }).catch(() => {})
  qmp?.listen(({ event, data }) => {
    if (event === 'MIGRATION' && data['status'] === 'setup') limit(2 ** 21)
    if (event === 'MIGRATION_PASS' && data['pass'] === 4) limit(2 ** 36)
  })
}

for (const [which, definition] of Object.entries({ new: { commonProcessor: 'westmere' }, 'started by 0.1.1': {} })) {
  t.test(`a guest that is ${which} keeps its memory while it changes it and moves`, { skip }, async t => {
    let [from, to] = await startGuest(t, definition)
    t.ok(await isIntact(from))
    for (let count = 1; count <= MOVES; count++, [from, to] = [to, from]) {
      await slowDown(from)
      await move(from, to)
      if (!t.ok(await isIntact(to), `move ${count}`)) break
    }
  })
}

t.test('a guest moves although QEMU is slow to leave its pause before the switchover', { skip }, async t => {
  const [from, to] = await startGuest(t, {})
  const { qmp } = (await findProcess(from))!
  const execute = qmp.execute.bind(qmp)
  let queriesLeft = 0
  // QEMU answers at once, but another thread continues the migration. Here it does so only at the third query.
  qmp.execute = async (command, input) => {
    if (command === 'migrate-continue' && input?.['state'] === 'pre-switchover') {
      queriesLeft = 3
      return {}
    }
    if (command === 'query-migrate' && --queriesLeft === 0)
      await execute('migrate-continue', { state: 'pre-switchover' })
    return await execute(command, input)
  }
  await move(from, to)
  t.ok(await isIntact(to))
})

t.test(
  'a guest keeps its processor, its other disks and the variables of UEFI when it moves',
  {
    skip: skip || (!['uefi', 'processor x86-64-v3'].every(one => features.includes(one)) && 'needs ovmf and QEMU 7.2')
  },
  async t => {
    const disks = [{ name: 'root' }, { name: 'data', sizeMiB: 8 }]
    const [from, to] = await startGuest(t, { memoryMiB: 128, processor: 'x86-64-v3', firmware: 'uefi', disks })
    const variablesOf = (directory: string): Buffer => {
      execFileSync('qemu-img', ['convert', '-U', join(directory, 'uefi_variables.qcow2'), join(base, 'variables')])
      return readFileSync(join(base, 'variables'))
    }
    const name = Buffer.from('BootOrder', 'utf16le')
    t.notOk(readFileSync('/usr/share/OVMF/OVMF_VARS_4M.fd').includes(name))
    // The firmware tries the disks after it has written their order.
    await until(() => readFileSync(join(from.directory, 'console.log'), 'latin1').includes('BdsDxe'))
    await driver.snapshots?.create(from, 'one')
    t.ok(variablesOf(join(from.disks, 'snapshots', 'one')).includes(name), 'a snapshot has them')
    t.match((await move(from, to)).join('\n'), /copying its memory: .* left in round/)
    const processor = async (property: string) =>
      await ask(to, 'qom-get', { path: '/machine/unattached/device[0]', property })
    t.equal(await processor('avx2'), true)
    t.equal(await processor('level'), 13, 'CPUID has the leaf that describes the registers of AVX')
    await driver.stop(to)
    t.ok(variablesOf(to.disks).includes(name))
    t.match(execFileSync('qemu-img', ['info', join(to.disks, 'data.qcow2')]).toString(), /virtual size: 8 MiB/)
  }
)

t.test(
  'a guest does not start if a feature of its processor is missing',
  {
    skip: skip || (features.includes('processor icelake') && 'this machine can run guests with that processor')
  },
  async t => {
    await t.rejects(startGuest(t, { processor: 'icelake' }), { message: /doesn't support requested features/ })
  }
)

t.test('QEMU is told only once where to listen, and not at a port that is taken', async t => {
  const taken = await listenAtFreePort(async port => {
    const server = createServer().listen(port)
    t.teardown(() => {
      server.close()
    })
    await once(server, 'listening')
  })
  t.capture(Math, 'random', () => (taken - PORTS.first) / PORTS.count)
  const tried: number[] = []
  await t.rejects(
    listenAtFreePort(async port => {
      tried.push(port)
      throw new Error('refused')
    }),
    { message: 'refused' }
  )
  t.equal(tried.length, 1)
  t.not(tried[0], taken)
})
