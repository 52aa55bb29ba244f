/** Copies of volumes that are being written, with real file systems. Two nodes tell each other their facts at once. */

import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { VolumeCopies } from '../../../src/hypervisor/controllers/volumes/copies.ts'
import type { VolumeFile } from '../../../src/hypervisor/driver.ts'
import { type PauseUsers, pauseUsers } from '../../../src/hypervisor/guests/volume-users.ts'
import type { GuestPlace } from '../../../src/hypervisor/own-driver.ts'
import type { OtherNode } from '../../../src/hypervisor/view.ts'
import { makeVolume, volume, volumeFile } from '../../../src/hypervisor/volumes/driver.ts'
import { fileSystemProblem, mountAt } from '../../../src/hypervisor/volumes/file-system.ts'
import { whileFrozen } from '../../../src/hypervisor/volumes/freeze.ts'
import { unmountAt } from '../../../src/hypervisor/volumes/mounts.ts'
import { type PublishedVm, readVm } from '../../../src/shared/vm.ts'
import { volumeDefinition } from '../../../src/shared/volume.ts'

const skip = fileSystemProblem()
if (skip !== null) {
  t.pass('', { skip })
  process.exit()
}

const home = mkdtempSync(join(tmpdir(), 'hm-copies-'))
const vms = new Map<string, ResourceRow>()
const points: string[] = []
const { signal } = new AbortController()
t.teardown(async () => {
  for (const point of points) await unmountAt(point)
  rmSync(home, { recursive: true })
})

function define(id: string, parent: string, copy?: object): GuestPlace {
  const definition = { ...volumeDefinition(16), copy }
  const row = { id, kind: 'vm', name: id, parent, tags: {}, keys: [], version: 1, definition }
  const place = { vm: readVm(row) as PublishedVm, disks: join(home, id, 'disks'), directory: join(home, id) }
  vms.set(id, row)
  mkdirSync(place.disks, { recursive: true })
  return place
}

async function mount(place: GuestPlace): Promise<string> {
  const point = join(place.directory, 'used')
  await mountAt(volumeFile(place), point)
  points.push(point)
  return point
}

const originals = { one: define('one', 'a'), two: define('two', 'a'), far: define('far', 'b') }
for (const place of Object.values(originals)) await makeVolume(place, async () => {})
const [one = '', two = '', far = ''] = await Promise.all(Object.values(originals).map(mount))

const fileOf = (place: GuestPlace): VolumeFile => ({ file: volumeFile(place), directory: place.directory, sizeMiB: 16 })
const pauseNobody: PauseUsers = async (_names, seconds, work) => await pauseUsers([], seconds, work)
const nodeOf = (others: () => readonly OtherNode[] = () => []): VolumeCopies =>
  new VolumeCopies({
    view: () => ({
      vms,
      get others() {
        return others()
      }
    }),
    changed: () => {},
    volume: name => fileOf(originals[name as keyof typeof originals]),
    pauseUsers: pauseNobody
  })
const seen = (id: string, node: VolumeCopies): OtherNode => ({ id, moves: node.facts() }) as OtherNode

t.test('volumes on two nodes are copied as they were at one instant', async t => {
  const count = 'i=0; while :; do i=$((i + 1)); for point; do echo $i >> $point/log; done; sleep 0.002; done'
  const writer = spawn('sh', ['-c', count, 'writer', one, two, far])
  t.teardown(async () => {
    await Promise.all([once(writer, 'exit'), writer.kill()])
  })
  const linesAt = (point: string): number => readFileSync(join(point, 'log'), 'utf8').split('\n').length
  // The shell creates the file before it writes the first line.
  while (!existsSync(join(far, 'log')) || linesAt(far) === 1) await delay(5)
  const a: VolumeCopies = nodeOf(() => [seen('b', b)])
  const b: VolumeCopies = nodeOf(() => [seen('a', a)])
  const copies = Object.entries(originals).map(([of, { vm }]) =>
    define(`${of}-1`, vm.parent, { set: '1', count: 3, of, freezeSeconds: 600 })
  )
  await Promise.all(copies.map(async place => await (place.vm.parent === 'a' ? a : b).take(place, signal)))
  const [first = 0, second = 0, third = 0] = (await Promise.all(copies.map(mount))).map(linesAt)
  t.ok(third > 1 && first >= second && second >= third && first - third <= 1, `${first}, ${second} and ${third} lines`)
  while (linesAt(far) <= first) await delay(5)
})

t.test('a node whose peer never freezes thaws its volumes, leaves no copy, and does not try again', async t => {
  const copy = { set: '2', count: 2, freezeSeconds: 0.2 }
  const place = define('one-2', 'a', { ...copy, of: 'one' })
  define('far-2', 'b', { ...copy, of: 'far' })
  const peer = { id: 'b', moves: { 'copy-far-2': { move: 0, copying: 'ready' } } } as unknown as OtherNode
  await t.rejects(nodeOf(() => [peer]).take(place, signal), /longer than the 0.2 s/)
  await writeFile(join(one, 'after'), '')
  t.same(readdirSync(place.disks), [])
  const restarted = nodeOf()
  await t.rejects(restarted.take(place, signal), /longer than the 0.2 s/)
  t.match(restarted.facts(), { 'copy-one-2': { copying: 'failed' } })
})

t.test('a copy that is called off while its original is frozen ends at once', async t => {
  const place = define('one-3', 'a', { set: '3', count: 1, of: 'one', freezeSeconds: 600 })
  const node: VolumeCopies = new VolumeCopies({
    view: () => ({ vms, others: [] }),
    volume: () => fileOf(originals.one),
    pauseUsers: pauseNobody,
    changed: () => {
      if (node.facts()['copy-one-3']?.copying === 'frozen') vms.delete('one-3')
    }
  })
  await t.rejects(node.take(place, signal), /no longer wanted/)
  await writeFile(join(one, 'after'), '')
  t.same(readdirSync(place.disks), [])
})

t.test('another file system that has taken the place of a volume is not frozen', async t => {
  await mountAt(volumeFile(originals.two), one)
  t.teardown(() => {
    execFileSync('umount', [one])
  })
  await t.rejects(
    whileFrozen([volumeFile(originals.one)], 600, async () => {}),
    /no longer mounted/
  )
})

t.test('a volume thaws when the process that has frozen it is killed with its whole group', async t => {
  const module = JSON.stringify(import.meta.resolve('../../../src/hypervisor/volumes/freeze.ts'))
  const code = `const { whileFrozen } = await import(${module})
    await whileFrozen([process.argv[1]], 600, () => new Promise(() => console.log('frozen')))`
  const role = spawn(process.execPath, ['--conditions=hivemind-src', '-e', code, volumeFile(originals.two)], {
    detached: true
  })
  await once(role.stdout, 'data')
  t.throws(() => execFileSync('fsfreeze', ['--freeze', two], { stdio: 'pipe' }), /busy/)
  process.kill(-Number(role.pid), 'SIGKILL')
  await t.resolves(writeFile(join(two, 'after'), ''))
})

t.test('the next status check thaws a volume whose freezer was killed', async t => {
  const file = volumeFile(originals.far)
  await whileFrozen([file], 600, async () => {
    t.ok(existsSync(`${file}.frozen`))
  })
  writeFileSync(`${file}.frozen`, '')
  execFileSync('fsfreeze', ['--freeze', far])
  await volume.status(originals.far)
  await t.resolves(writeFile(join(far, 'after'), ''))
  t.same(readdirSync(originals.far.disks), ['volume.ext4'])
})
