/** A volume moves as files, with real file systems: nothing of them is lost, and the next node makes its own ext4. */

import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { MoveRefusedError } from '../../../src/hypervisor/driver.ts'
import { withFileLock } from '../../../src/hypervisor/os/file-lock.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { FileClient } from '../../../src/hypervisor/transfer/file-client.ts'
import { diskUrlPath } from '../../../src/hypervisor/transfer/protocol.ts'
import { volume, volumeFile } from '../../../src/hypervisor/volumes/driver.ts'
import { deviceOf } from '../../../src/hypervisor/volumes/mounts.ts'
import { volumeDefinition } from '../../../src/shared/volume.ts'
import { until } from '../../support/container-node.ts'
import { HOST, inVolume, MovingNode } from '../../support/moving-node.ts'
import { ATTRIBUTES, addAttributes, debugfs, FILES, LISTING, shell } from '../../support/odd-files.ts'

const skip = await volume.problem()
if (skip !== null) {
  t.pass('', { skip })
  process.exit()
}

const directory = mkdtempSync(join(tmpdir(), 'hm-volume-moves-'))
const node = new MovingNode(directory)
t.teardown(() => {
  node.transfer.close()
  rmSync(directory, { recursive: true })
})

const uuidOf = (guest: Guest): string | undefined => /UUID: +(\S+)/.exec(debugfs(guest, 'stats -h'))?.[1]

async function volumeWith(script: string, sizeMiB = 16): Promise<Guest> {
  const made = node.guest(volumeDefinition(sizeMiB, 'local'))
  await volume.provision(made)
  await inVolume(made, root => shell(script, join(root, 'data')))
  return made
}

const attributesOf = (guest: Guest): readonly string[] =>
  ['db/table', 'opaque', 'shared', 'shared/older'].flatMap(path =>
    debugfs(guest, `ea_list data/${path}`)
      .split('\n')
      .filter(line => /^ {2}\S/.test(line))
      .map(line => `${path} ${line}`)
      .sort()
  )

t.test('owners, modes, times, attributes, links, holes and whiteouts arrive in a new file system', async t => {
  const from = await volumeWith(FILES)
  addAttributes(from)
  const to = node.next(from)
  writeFileSync(join(to.disks, 'volume.ext4.part'), 'left by an earlier copy')
  await node.move(from, to, volume)
  const listing = async (guest: Guest) => await inVolume(guest, root => shell(LISTING, join(root, 'data')))
  t.equal(await listing(to), await listing(from))
  t.equal(attributesOf(from).length, ATTRIBUTES.length)
  t.same(attributesOf(to), attributesOf(from))
  t.not(uuidOf(to), uuidOf(from))
  t.same(readdirSync(to.disks), ['volume.ext4'])
  await until(async () => deviceOf(volumeFile(from)) === null)
})

t.test('a volume that has grown and is full arrives, although a new one of its size holds less', async t => {
  const from = await volumeWith('true')
  shell('truncate -s 128M volume.ext4; e2fsck -fp volume.ext4; resize2fs volume.ext4 2>&1', from.disks)
  await inVolume(from, root => shell('yes 2>&1 > data/all || true', root))
  const to = node.next(from)
  await node.move(from, to, volume)
  const size = async (guest: Guest) => await inVolume(guest, root => shell('cksum data/all', root))
  t.equal(await size(to), await size(from))
})

t.test('a volume that is offered as a whole file system is refused', async t => {
  const from = await volumeWith('echo row > table')
  const to = node.next(from)
  const refusal: unknown = await node.move(from, to, volume, { isWhole: true }).catch(error => error)
  t.type(refusal, MoveRefusedError)
  t.match(refusal, { message: /does not send the files in volume.ext4/ })
  t.same(readdirSync(to.disks), [])
})

t.test('a node that reads slowly holds a volume only until the move is called off', async t => {
  const from = await volumeWith('head -c 40000000 /dev/urandom > all', 64)
  await node.transfer.serve(HOST, 0)
  node.offered = { directory: from.disks, guestDirectory: from.directory, isRunning: false, fileSystem: 'volume.ext4' }
  const client = new FileClient(
    { host: HOST, port: node.transfer.port },
    await node.transfer.keyFor('files'),
    from.signal
  )
  t.teardown(() => client.close())
  const archive = await client.stream(`${diskUrlPath({ vm: 'V', install: 1, move: 1, node: 'B' })}/volume.ext4?tree`)
  t.not(deviceOf(volumeFile(from)), null)
  node.offered = null
  await withFileLock(volumeFile(from), async () => {})
  await until(async () => deviceOf(volumeFile(from)) === null)
  await t.rejects(archive.toArray(), /aborted/)
})
