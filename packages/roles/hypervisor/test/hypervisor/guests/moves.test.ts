/** When a move begins and what it takes along, when it is given up, and which disks a node may touch. */

import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { until } from '../../../../../../test/rig/until.ts'
import { DisksBusyError } from '../../../src/hypervisor/driver.ts'
import { MigrationProgress } from '../../../src/hypervisor/drivers/qemu/migration/migration.ts'
import { MoveFailures, Mover } from '../../../src/hypervisor/guests/moves/mover.ts'
import { GuestFile, sharedGuest, writeInstallation } from '../../../src/hypervisor/guests/record.ts'
import type { NodeServices } from '../../../src/hypervisor/guests/services.ts'
import { role } from '../../../src/hypervisor/index.ts'
import type { Driver, Guest } from '../../../src/hypervisor/own-driver.ts'
import type { GuestFact } from '../../../src/shared/facts.ts'
import { restoreVm } from '../../../src/shared/vm.ts'
import { replicaOf } from '../../placement/replica-order.ts'
import { begun, snapshot } from '../../support/snapshot-driver.ts'

const directory = mkdtempSync(join(tmpdir(), 'hm-moves-'))
const sleeper = fileURLToPath(import.meta.resolve('../../support/snapshot-driver.ts'))
process.chdir(directory) // As the agent starts a role.
const node = harness(role, { config: { drivers: { sleeper }, port: 0 }, self: { id: 'A', name: 'a' } })
t.before(() => node.grant())
t.teardown(async () => {
  order({ wanted: 'stopped', force: true })
  await until(() => fact()?.state === 'stopped')
  await node.revoke('stopping')
  process.chdir('/')
  rmSync(directory, { recursive: true })
})

const started = { driver: 'sleeper', installed: true, install: 1, wanted: 'running', run: 1 }

function order(change: object, parent = 'A'): void {
  const row = { id: 'V1', kind: 'vm', name: 'web', parent, tags: {}, keys: [], version: 1, changedIndex: 1 }
  node.apply({ resources: [{ ...row, definition: { ...started, ...change } }] })
}

const fact = (): GuestFact | undefined => node.published.get('guests')?.['v1'] as GuestFact | undefined
const move = (): unknown => node.published.get('guest-moves')?.['v1']

t.test('a node deletes no files of a guest that it never had', async t => {
  const disks = join(directory, 'disks', 'V1')
  mkdirSync(disks, { recursive: true })
  writeFileSync(join(disks, 'root'), 'used by another node, which has the same directory')
  order({ moveTo: 'A', move: 1 }, 'B')
  await until(() => fact()?.state === 'migrating')
  order({}, 'B')
  await until(() => fact() === undefined)
  t.same(readdirSync(disks), ['root'])
  order({})
  await until(() => /no record of/.test(fact()?.problem ?? ''))
  t.same(readdirSync(disks), ['root'], 'nor does it install over them')
  rmSync(join(disks, 'root'))
})

t.test('a guest begins to move when its snapshot is complete', async t => {
  order({ disks: [{ name: 'root' }, { name: 'old' }] })
  await until(() => fact()?.state === 'running')
  order({ disks: [{ name: 'root' }] })
  await until(() => fact()?.changed === true)
  const ask = async () => (await node.ask('snapshot', { vm: 'V1', snapshot: 'one' })) as AsyncGenerator<unknown, void>
  const first = await ask()
  const second = await ask()
  const late = await ask()
  for (const one of [first, second, late]) await one.next()
  const taken = first.next()
  await until(() => begun.length > 0)
  t.match(begun, [[{ name: 'root' }, { name: 'old' }]], 'it has the disks that the guest runs with')
  await t.rejects(second.next(), { message: /another snapshot of web is in progress/ })
  order({ moveTo: 'B', move: 1 })
  await until(() => fact()?.state === 'migrating')
  t.equal(move(), undefined, 'the next node hears nothing yet')
  await t.rejects(late.next(), { message: /web is moving to another node/ })
  snapshot.resolve()
  await taken
  await until(() => move() !== undefined)
  t.match(move(), { move: 1, source: 'running' })
})

/** @param started - what the other node says of a guest that runs. @returns the steps of the next node */
async function arrive(
  action: 'prepare' | 'receive' | 'fetch',
  definition: Record<string, unknown>,
  started: object = {},
  isLive = true
): Promise<readonly string[]> {
  const steps: string[] = []
  const step = (name: string) => async () => {
    steps.push(name)
  }
  const disks = mkdtempSync(join(directory, 'disks-'))
  const run = mkdtempSync(join(directory, 'run-'))
  const fact = { move: 1, source: 'running', started: { run: 1, definition: started } }
  const services = {
    self: 'B',
    peerOf: () => ({ fact, host: '127.0.0.1', port: 1 }),
    storage: () => ({ path: directory, isShared: false }),
    volumes: {
      find: () => {
        throw new Error('there are no volumes')
      }
    },
    transfer: { probe: step('probe'), fetchDisks: step('fetch'), keyFor: async () => Buffer.alloc(32) }
  } as unknown as NodeServices
  const driver = {
    stop: step('stop'),
    deprovision: step('wipe'),
    define: step('define'),
    provision: step('install'),
    ...(isLive && { migration: { receive: step('receive') } })
  } as unknown as Driver
  const mover = new Mover(new GuestFile(run), services, new AbortController().signal, async place => place as Guest)
  await mover.run(action, { vm: restoreVm('V3', 'db', definition), disks, directory }, driver)
  return steps
}

t.test('the next node proves its path to the disks while it prepares, unless it takes none', async t => {
  t.same(await arrive('prepare', {}), ['probe'])
  t.same(await arrive('prepare', replicaOf({ rights: { privileged: true } })), [])
})

t.test('the next node has the snapshots of a guest before it receives its disks', async t => {
  t.same(await arrive('receive', {}), ['stop', 'wipe', 'fetch', 'define', 'receive'])
})

t.test('the other node brings a running guest into no other network, and offers no running container', async t => {
  const inLan = { networks: [{ network: 'lan' }] }
  t.match(await arrive('receive', inLan, { ...inLan, memoryMiB: 64 }), { length: 5 })
  await t.rejects(arrive('receive', inLan, { networks: [{ network: 'shop' }] }), /network shop.*vm reboot db/)
  await t.rejects(
    arrive('receive', { driver: 'container' }, {}, false),
    /live migration, which the container driver does not support/
  )
})

t.test('a replica with rights on its node takes no files of the other node', async t => {
  t.same(await arrive('fetch', replicaOf({ rights: { capAdd: [] } })), ['probe', 'stop', 'wipe', 'fetch'])
  for (const rights of [{ privileged: true }, { hostPaths: [{ source: '/srv', path: '/srv', readOnly: true }] }])
    t.same(await arrive('fetch', replicaOf({ rights })), ['stop', 'wipe', 'install'])
})

t.test('a guest keeps its disks when their storage is shared later', async t => {
  const disks = join(directory, 'V2')
  const vm = { ...restoreVm('V2', 'db', {}), parent: 'A', install: 3, moved: 2 }
  const here = { install: 3, hasFiles: true, origin: 0, copy: '', process: 'none', run: 0, ended: 0, move: 0 } as const
  const there = { ...here, install: 0, hasFiles: false }
  t.match(sharedGuest(vm, 'B', there, disks), { install: 0 })
  t.match(sharedGuest(vm, 'A', here, disks), { install: 3, origin: 2 })
  t.match(sharedGuest(vm, 'B', there, disks), { install: 3 }, 'the other node sees it, too')
  writeInstallation(disks, 0, 'A')
  t.match(sharedGuest(vm, 'A', here, disks), { install: 0 }, 'it was wiped')
})

t.test('a move is given up when it has failed for seconds, however often that was', async t => {
  const failures = new MoveFailures()
  const fail = (move: number, ms: number): boolean => failures.add(move, new Error('refused'), ms)
  for (let ms = 0; ms < 5_000; ms += 100) t.notOk(fail(1, ms), `${ms} ms`)
  t.ok(fail(1, 5_000))
  t.notOk(fail(2, 5_100), 'another move')
  t.notOk(fail(2, 70_000))
  t.notOk(fail(2, 70_100), 'the first failure was long ago')
  t.notOk(failures.add(2, new DisksBusyError(), 75_000), 'it waits for a snapshot')
  t.ok(fail(2, 75_000))
})

t.test('a guest that writes too fast is not sent for ever', async t => {
  const progress = new MigrationProgress()
  const at = (rounds: number, slowedPercent: number): boolean => progress.isHopeless({ rounds, slowedPercent })
  t.notOk(at(500, 90), 'QEMU can still slow it down')
  t.notOk(at(501, 99))
  t.notOk(at(511, 99))
  t.ok(at(512, 99))
  progress.noteSent(7, 1_000)
  progress.noteSent(7, 16_000)
  t.throws(() => progress.noteSent(7, 16_001), /accepted no data for 15 seconds/)
  progress.noteSent(8, 16_002)
})
