/**
 * Real containers on a node that goes down, whose disk is full, whose storage hangs, or whose next node is not ready.
 */

import { execFileSync } from 'node:child_process'
import {
  closeSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { until } from '../../../../../../test/rig/until.ts'
import { container } from '../../../src/hypervisor/drivers/container/driver.ts'
import { role } from '../../../src/hypervisor/index.ts'
import { shutDownGuests } from '../../../src/hypervisor/power/shut-down.ts'
import { PeerTransfer } from '../../../src/hypervisor/transfer/peer-transfer.ts'
import { PORT_FACT } from '../../../src/hypervisor/view.ts'
import { type GuestFact, MOVES, type MoveFact } from '../../../src/shared/facts.ts'
import { TRANSFER_SECRET } from '../../../src/shared/transfer-secret.ts'
import { resourceNameOf, volumeDefinition } from '../../../src/shared/volume.ts'
import { imageFile, tarArchive } from '../../support/tar-archive.ts'

const BUSYBOX = '/bin/busybox'
const skip = (await container.problem()) ?? (existsSync(BUSYBOX) ? false : 'busybox-static is not installed')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const directory = mkdtempSync(join(tmpdir(), 'hm-trouble-'))
const home = join(directory, 'home')
const nfs = join(directory, 'nfs')
mkdirSync(home)
execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=2g', 'tmpfs', home])
process.chdir(home) // As the agent starts a role.
const archive = tarArchive([{ type: 'file', name: 'bin/busybox', text: readFileSync(BUSYBOX) }])
const { path, sha256 } = imageFile(join(directory, 'image.tar'), archive)
mkdirSync('images')
copyFileSync(path, join('images', sha256))

const config = { port: 0, shutdownSeconds: 20, storages: { nfs: { path: nfs } } }
const SECRET = Buffer.alloc(32, 1)
const node = harness(role, { config, self: { id: 'A', name: 'a' }, secrets: { [TRANSFER_SECRET]: SECRET } })
/** The file server of the other node, which this one must reach before it is prepared for a move. */
const other = new PeerTransfer({
  self: () => 'B',
  secret: async () => SECRET,
  imageSources: () => [],
  imageFile: () => null,
  disksOf: () => null,
  changed: () => {},
  log: () => {}
})
const ROW = { tags: {}, keys: [], version: 1, changedIndex: 1 }
const image = {
  ...ROW,
  id: 'I1',
  kind: 'image',
  name: 'tools',
  parent: '',
  definition: { sha256, bytes: archive.length, format: 'rootfs' }
}
/** It says when it is ready, and when it was asked to end. */
const SCRIPT = `trap 'echo clean > /end; exit 0' TERM; echo > /ready; while :; do ${BUSYBOX} sleep 0.05; done`
const DEFINITION = {
  driver: 'container',
  image: 'tools',
  memoryMiB: 32,
  command: [BUSYBOX, 'sh', '-c', SCRIPT],
  installed: true,
  install: 1,
  wanted: 'running',
  run: 1
}
const guests = new Map<string, { readonly parent: string; readonly definition: Record<string, unknown> }>()

const nameOf = (id: string): string => (id === 'data' ? resourceNameOf(id) : id)

function order(id: string, change: object, parent = 'A'): void {
  guests.set(id, { parent, definition: { ...(guests.get(id)?.definition ?? DEFINITION), ...change } })
  node.apply({
    resources: [image, ...[...guests].map(([id, guest]) => ({ ...ROW, id, kind: 'vm', name: nameOf(id), ...guest }))]
  })
}

let seq = 0
/** What the other node says about moves. */
function hear(moves: Record<string, MoveFact>): void {
  const facts = { ...moves, [PORT_FACT]: other.port }
  const members = ['A', 'B'].map(id => ({ id, name: id, reachable: true, addresses: ['127.0.0.1:1'] }))
  node.apply({ members, feeds: [{ topic: MOVES, origin: 'B', boot: 1, seq: ++seq, at: 0, facts }] })
}

const fact = (id: string): GuestFact | undefined => node.published.get('guests')?.[id] as GuestFact | undefined
const move = (id: string): MoveFact | undefined => node.published.get(MOVES)?.[id] as MoveFact | undefined

const fileOf = (id: string, name: string): string =>
  execFileSync('find', [join(home, 'disks', id), '-name', name], { encoding: 'utf8' }).trim()

async function start(id: string, run: number): Promise<void> {
  order(id, { wanted: 'running', run, force: false })
  await until(() => fact(id)?.state === 'running' && fact(id)?.run === run)
}

t.before(async () => {
  await other.serve('127.0.0.1', 0)
  node.grant()
  await start('web', 1)
  await until(() => fileOf('web', 'ready') !== '')
})
t.teardown(async () => {
  for (const [id, { parent }] of guests) order(id, { wanted: 'stopped', force: true, moveTo: '' }, parent)
  await until(() => [...guests.keys()].every(id => (fact(id)?.state ?? 'stopped') === 'stopped'))
  await node.revoke('stopping')
  other.close()
  process.chdir('/')
  execFileSync('umount', ['--lazy', home])
  rmSync(directory, { recursive: true })
})

t.test('a container goes on until the next node is prepared, and starts again when its move is cancelled', async t => {
  hear({ web: { move: 1, prepared: false } })
  order('web', { moveTo: 'B', move: 1 })
  await until(() => move('web') !== undefined)
  t.match(move('web'), { needs: { bytes: Number, image: sha256 }, source: undefined })
  t.equal(fileOf('web', 'end'), '', 'it was not asked to end')
  hear({ web: { move: 1, prepared: true } })
  await until(() => move('web')?.source === 'files')
  rmSync(fileOf('web', 'end'))
  rmSync(fileOf('web', 'ready'))
  order('web', { moveTo: '' })
  await until(() => fact('web')?.state === 'running' && fileOf('web', 'ready') !== '')
})

t.test('the next node is prepared when it has the image, the space and the networks', async t => {
  const offer = (move: number, bytes: number, change = {}): void => {
    hear({ db: { move, needs: { bytes, image: sha256 } } })
    order('db', { moveTo: 'A', move, ...change }, 'B')
  }
  offer(1, 1_000)
  await until(() => move('db')?.prepared === true)
  offer(2, 2 ** 32)
  await until(() => fact('db')?.refused === 2)
  t.match(fact('db')?.problem, /its disks take 4(\.0)? GiB, but the target node has .* free in the storage local/)
  offer(3, 1_000, { networks: [{ network: 'nowhere' }] })
  await until(() => fact('db')?.problem.includes('nowhere') === true)
  t.match(move('db'), { move: 3, prepared: false })
  order('db', { moveTo: '' }, 'B')
})

t.test('the next node is prepared for a container only while it has space for its volumes', async t => {
  const offer = (move: number, bytes: number): void => {
    hear({ app: { move: 1, needs: { bytes: 0, image: sha256 } }, data: { move, needs: { bytes } } })
    order('data', { ...volumeDefinition(16, 'local'), image: '', wanted: 'stopped', moveTo: 'A', move }, 'B')
  }
  offer(1, 1_000)
  order('app', { volumes: [{ name: 'data', path: '/data' }], moveTo: 'A', move: 1 }, 'B')
  await until(() => move('app')?.prepared === true)
  offer(2, 2 ** 32)
  await until(() => fact('data')?.refused === 2 && move('app')?.prepared === false)
  t.match(fact('data')?.problem, /its disks take 4/)
  for (const id of ['app', 'data']) order(id, { moveTo: '' }, 'B')
})

t.test('a guest shuts down with its node, and comes back with it', async t => {
  await node.revoke('stopping')
  t.same(await shutDownGuests(), [{ name: 'web', problem: '' }])
  t.equal(readFileSync(fileOf('web', 'end'), 'utf8'), 'clean\n')
  t.same(await shutDownGuests(), [], 'nothing is left to do')
  rmSync(fileOf('web', 'ready'))
  node.grant()
  await until(() => fileOf('web', 'ready') !== '')
})

for (const [run, force] of [
  [2, true],
  [3, false]
] as const) {
  t.test(`a guest ${force ? 'is stopped' : 'shuts down'} although the disk of its node is full`, async t => {
    await start('web', run)
    execFileSync('mount', ['-o', 'remount,size=16m', home])
    t.throws(() => writeFileSync('ballast', Buffer.alloc(2 ** 25)), { code: 'ENOSPC' })
    order('web', { wanted: 'stopped', force })
    await until(() => fact('web')?.state === 'stopped')
    rmSync('ballast')
    execFileSync('mount', ['-o', 'remount,size=2g', home])
  })
}

t.test(
  'a storage that hangs is a problem of its guests, and others go on',
  {
    skip: !existsSync('/dev/fuse') && 'needs FUSE'
  },
  async t => {
    order('far', { storage: 'nfs' })
    await until(() => fact('far')?.state === 'running')
    // A file system whose server never answers. Guests are only looked at between these statements.
    const server = openSync('/dev/fuse', 'r+')
    execFileSync(
      'sh',
      ['-c', 'mount -i -c -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 hung "$0"; sleep 0.02', nfs],
      {
        stdio: ['ignore', 'inherit', 'inherit', server]
      }
    )
    try {
      await until(() => fact('far')?.problem.includes('is not responding') === true)
      await start('web', 4)
      await node.run('every.drivers')
      t.match((await node.problems()).map(({ type, object }) => `${type} ${object}`).sort(), [
        'guest-fails vm/far',
        'storage-fails storage/nfs'
      ])
    } finally {
      execFileSync('umount', ['--lazy', '-c', nfs])
      closeSync(server)
    }
    await until(() => fact('far')?.problem === '')
  }
)
