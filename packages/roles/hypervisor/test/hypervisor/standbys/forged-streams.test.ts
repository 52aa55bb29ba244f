/** A sender that lies changes nothing outside of the standby's file. The streams follow fs/btrfs/send.h of Linux. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import t from 'tap'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { promote } from '../../../src/hypervisor/standbys/standby-file.ts'
import { Transfer } from '../../../src/hypervisor/standbys/transfer.ts'
import { protectionProblem } from '../../../src/hypervisor/volumes/btrfs.ts'
import { pointOf, volume, volumeFile, volumePlaceOf } from '../../../src/hypervisor/volumes/driver.ts'
import { makeFileSystem } from '../../../src/hypervisor/volumes/file-system.ts'
import { BTRFS } from '../../../src/hypervisor/volumes/formats/btrfs.ts'
import { deviceOf } from '../../../src/hypervisor/volumes/mounts.ts'
import { holdMount } from '../../../src/hypervisor/volumes/protected/held-mounts.ts'
import { parentName } from '../../../src/hypervisor/volumes/protected/parents.ts'
import { receiveSnapshot } from '../../../src/hypervisor/volumes/protected/snapshots.ts'
import { Journal, readStandby } from '../../../src/hypervisor/volumes/standby-record.ts'
import { volumeDefinition } from '../../../src/shared/volume.ts'
import { inVolume, MovingNode } from '../../support/moving-node.ts'
import { shell } from '../../support/odd-files.ts'

const skip = (await volume.problem()) ?? (await protectionProblem())
if (skip !== null) {
  t.pass('', { skip })
  process.exit()
}

const directory = mkdtempSync(join(tmpdir(), 'hm-forged-'))
const node = new MovingNode(directory)
const journal = new Journal(directory)
const VOLUME = { ...volumeDefinition(16), standbySeconds: 60 }

/** All streams aim at this other volume of the node. */
const neighbour = node.guest(VOLUME)
await volume.provision(neighbour)
const top = await holdMount(volumePlaceOf(neighbour))
const root = join(top.path, 'volume')
const secret = join(top.path, 'volume/data/secret')
writeFileSync(secret, 'untouched')
const describeNeighbour = (): string => shell(`find . -printf '%p %m %n %C@\\n'; cat ${secret}`, top.path)
t.teardown(async () => {
  await top[Symbol.asyncDispose]()
  rmSync(directory, { recursive: true })
})

const COMMANDS = {
  subvol: 1,
  mkfile: 3,
  mkdir: 4,
  mknod: 5,
  mkfifo: 6,
  symlink: 8,
  rename: 9,
  link: 10,
  write: 15,
  clone: 16,
  end: 21
}
const ATTRIBUTES = {
  uuid: 1,
  transid: 2,
  inode: 3,
  mode: 5,
  device: 8,
  path: 15,
  to: 16,
  target: 17,
  offset: 18,
  data: 19,
  cloneUuid: 20,
  cloneTransid: 21,
  clonePath: 22,
  cloneOffset: 23,
  cloneLength: 24
}
type Attributes = Partial<Record<keyof typeof ATTRIBUTES, string | number | Buffer>>

function integer(value: number, bytes: number): Buffer {
  const buffer = Buffer.alloc(8)
  buffer.writeBigUInt64LE(BigInt(value))
  return buffer.subarray(0, bytes)
}

function crc32c(bytes: Buffer): number {
  let crc = 0
  for (const byte of bytes) {
    crc ^= byte
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f6_3b78 : 0)
  }
  return crc >>> 0
}

function command(name: keyof typeof COMMANDS, attributes: Attributes = {}): Buffer {
  const body = Buffer.concat(
    Object.entries({ inode: 1, offset: 0, ...attributes }).flatMap(([key, value]) => {
      const bytes = typeof value === 'number' ? integer(value, 8) : Buffer.from(value)
      return [integer(ATTRIBUTES[key as keyof Attributes], 2), integer(bytes.length, 2), bytes]
    })
  )
  const whole = Buffer.concat([integer(body.length, 4), integer(COMMANDS[name], 2), integer(0, 4), body])
  whole.writeUInt32LE(crc32c(whole), 6)
  return whole
}

const begin = (path: string, uuid = randomBytes(16)): Buffer =>
  Buffer.concat([Buffer.from('btrfs-stream\0'), integer(1, 4), command('subvol', { path, uuid, transid: 1 })])
const write = (path: string, text = 'forged'): Buffer => command('write', { path, data: text })
const symlink = (path: string, target: string): Buffer => command('symlink', { path, target })
const rename = (path: string, to: string): Buffer => command('rename', { path, to })
const END = command('end')
const ROW = Buffer.concat([command('mkdir', { path: 'data' }), command('mkfile', { path: 'data/row' })])
const UP = '../'.repeat(20)

/** Gets the names of the snapshot that is asked for, and of the one that the standby has. */
type Forgery = (name: string, parent: string) => Iterable<Buffer> | AsyncIterable<Buffer>

/** Its second snapshot clones a file by a path from the first. */
const cloning =
  (clonePath: string) =>
  (name: string): readonly Buffer[] => {
    const cloneUuid = randomBytes(16)
    const clone = { path: 'data/row', cloneUuid, cloneTransid: 1, clonePath, cloneOffset: 0, cloneLength: 0 }
    return [
      begin('source', cloneUuid),
      command('mkfifo', { path: 'pipe' }),
      END,
      begin(name),
      ROW,
      command('clone', clone),
      END
    ]
  }

async function transfer(standby: Guest, forgery: Forgery, signal = standby.signal): Promise<void> {
  await new Transfer({
    places: [standby],
    journal,
    signal,
    needsNewFiles: false,
    committed: () => {},
    ask: async ({ step, transfer, standbys: [asked] }) =>
      Readable.from(step === 'send' ? forgery(parentName('V', transfer), parentName('V', asked?.parent ?? '')) : [])
  }).run()
}

const device = { path: 'disk', mode: 0o60_600, device: statSync(deviceOf(volumeFile(neighbour)) ?? '').rdev }
const halt = new AbortController()

const FORGERIES: ReadonlyArray<readonly [string, RegExp, Forgery, AbortSignal?]> = [
  ['writes above its root', /No such file/, name => [begin(name), write(UP + secret), END]],
  ['writes through a link', /No such file/, name => [begin(name), symlink('out', secret), write('out'), END]],
  [
    'links a file of the node',
    /No such file/,
    name => [begin(name), command('link', { path: 'in', target: UP + secret })]
  ],
  ['writes to a device', /Permission denied/, name => [begin(name), command('mknod', device), write('disk'), END]],
  ['clones a file of the node', /cannot open .*No such file/, cloning(UP + secret)],
  ['writes to its parent', /Read-only/, (name, parent) => [begin(name), write(`../${parent}/data/row`), END]],
  ['has a link for its files', /data is a link/, name => [begin(name), symlink('data', root), END]],
  ['has a link for its snapshot', /is a link/, name => [begin('other'), symlink(`../${name}`, root), END]],
  [
    'has a link for its parent',
    /is a link/,
    (name, parent) => [begin(name), ROW, rename(`../${parent}`, '../hidden'), symlink(`../${parent}`, root), END]
  ],
  ['has another snapshot', /exactly the requested snapshot/, () => [begin('volume'), ROW, END]],
  [
    'breaks after a whole snapshot',
    /damaged/,
    function* (name) {
      yield* [begin(name), ROW, END]
      throw new Error('what has arrived is damaged')
    }
  ],
  [
    'has no end',
    /much longer than the volume/,
    function* (name) {
      yield* [begin(name), ROW]
      for (const again = Buffer.concat(Array(20).fill(write('data/row', 'x'.repeat(49_152)))); ;) yield again
    }
  ],
  [
    'waits for a pipe',
    /it is promoted/,
    function* (name) {
      yield* cloning('pipe')(name)
      setTimeout(() => halt.abort(new Error('it is promoted')), 300)
    },
    halt.signal
  ]
]

for (const [what, refusal, forgery, signal] of FORGERIES) {
  t.test(`a stream that ${what} changes neither the node nor the last copy`, async t => {
    const standby = node.guest(VOLUME)
    await transfer(standby, name => [begin(name), ROW, write('data/row', 'honest'), END])
    const describe = (): unknown => [describeNeighbour(), readStandby(standby), statSync(volumeFile(standby)).size]
    const before = describe()
    const neighbourBefore = describeNeighbour()
    await t.rejects(transfer(standby, forgery, signal), refusal)
    t.same(describe(), before)
    await promote(standby, () => {})
    t.equal(await inVolume(standby, root => readFileSync(join(root, 'data/row'), 'utf8')), 'honest')
    t.same([describeNeighbour(), readdirSync(standby.disks)], [neighbourBefore, ['volume.ext4']])
    rmSync(volumeFile(standby))
  })
}

t.test('the stream of a move opens no file of the node as the source of a clone', async t => {
  const next = node.guest(VOLUME)
  await t.rejects(
    makeFileSystem(
      volumeFile(next),
      { sizeMiB: 16, format: BTRFS },
      pointOf(next),
      async root => await receiveSnapshot(Readable.from(cloning(UP + secret)('sent')), root, next.signal)
    ),
    /cannot open .*No such file/
  )
})

t.test('a commit that has renamed only one record of its group is finished by the next process', async t => {
  const renames = ['one', 'later/two'].map((name, at) => ({
    from: join(directory, `${at}`),
    to: join(directory, name)
  }))
  for (const { from } of renames) writeFileSync(from, 'new')
  await t.rejects(
    journal.commit(renames, () => {}),
    { code: 'ENOENT' }
  )
  mkdirSync(join(directory, 'later'))
  await new Journal(directory).replay()
  t.same(
    renames.map(({ to }) => readFileSync(to, 'utf8')),
    ['new', 'new']
  )
})
