/** A volume moves as files, with real file systems: nothing of them is lost, and the next node makes its own ext4. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { type Guest, MoveRefusedError } from '../src/hypervisor/drivers/driver.ts'
import { FileClient } from '../src/hypervisor/transfer/file-client.ts'
import { diskPath } from '../src/hypervisor/transfer/protocol.ts'
import { volume, volumeFile } from '../src/hypervisor/volumes/driver.ts'
import { deviceOf, inTurn } from '../src/hypervisor/volumes/file-system.ts'
import { volumeDefinition } from '../src/shared/volume.ts'
import { until } from './container-node.ts'
import { HOST, inVolume, MovingNode } from './moving-node.ts'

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

const shell = (script: string, cwd: string): string => execFileSync('sh', ['-ec', script], { cwd, encoding: 'latin1' })
const debugfs = (guest: Guest, ...commands: readonly string[]): string => execFileSync(
  'debugfs', ['-w', '-f', '-', volumeFile(guest)], { input: commands.join('\n'), encoding: 'latin1', stdio: 'pipe' }
)
const uuidOf = (guest: Guest): string | undefined => /UUID: +(\S+)/.exec(debugfs(guest, 'stats -h'))?.[1]

async function volumeWith (script: string, sizeMiB = 16): Promise<Guest> {
  const made = node.guest(volumeDefinition(sizeMiB, 'local'))
  await volume.provision(made)
  await inVolume(made, root => shell(script, join(root, 'data')))
  return made
}

const LONG = 'n'.repeat(200)
const FILES = `mkdir -m 2770 db shared; chown 70:71 db; mkdir -m 1777 tmp; mkdir opaque
  echo row > db/table; chown 4000000000:71 db/table; chmod 4750 db/table; ln db/table same
  echo older > shared/older; echo text > "$(printf 'odd \\377\\n\\303\\244\\\\name')"
  truncate -s 20G ${LONG}; echo end >> ${LONG}; touch -d 2200-01-01 future; touch -d 1960-01-01 past
  ln -s /etc/passwd absolute; ln -s ../../.. up; chown -h 5:6 up; ln -s db/table relative
  mknod whiteout c 0 0; mknod null c 1 3; mkfifo pipe`
const LISTING = `find . -printf '%p %y %m %U:%G %n %T@ %l\\n' | sort
  find . -type f -size -1000 -exec sha256sum {} + | sort; stat -c '%t:%T' whiteout null
  stat -c %s ${LONG}; tail -c 4 ${LONG}`

/** As setxattr(2) takes them: an ACL that names the user 1, and the capability to bind low ports. */
const ACL =
  '02000000' + '01000700ffffffff' + '0200060001000000' + '04000500ffffffff' + '10000700ffffffff' + '20000000ffffffff'
const ATTRIBUTES = [
  ['db/table', 'user.checksum', '00ff0a3d'], ['db/table', 'security.capability', '0100000200040000'.padEnd(40, '0')],
  ['opaque', 'trusted.overlay.opaque', '79'], ['shared', 'system.posix_acl_default', ACL],
  ['shared', 'system.posix_acl_access', ACL]
] as const

const attributesOf = (guest: Guest): readonly string[] => ['db/table', 'opaque', 'shared', 'shared/older']
  .flatMap(path => debugfs(guest, `ea_list data/${path}`).split('\n').filter(line => /^ {2}\S/.test(line))
    .map(line => `${path} ${line}`).sort())

t.test('owners, modes, times, attributes, links, holes and whiteouts arrive in a new file system', async t => {
  const from = await volumeWith(FILES)
  debugfs(from, ...ATTRIBUTES.map(([path, name, hex]) => {
    writeFileSync(join(directory, name), Buffer.from(hex, 'hex'))
    return `ea_set -f ${join(directory, name)} data/${path} ${name}`
  }))
  const to = node.next(from)
  writeFileSync(join(to.disks, 'volume.ext4.part'), 'from a sender that has been upgraded since')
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

t.test('a whole file system, as release 0.1.2 sends it, is checked, and refused after the upgrade', async t => {
  const from = await volumeWith('echo row > table')
  const during = { isOldSender: true, isUpgradeFinished: false }
  const to = node.next(from)
  await t.rejects(node.move(from, to, volume, { isOldSender: true }), /as release 0.1.2 did.*upgrade that node/)
  t.same(readdirSync(to.disks), [])
  await node.move(from, to, volume, during)
  t.equal(await inVolume(to, root => readFileSync(join(root, 'data/table'), 'utf8')), 'row\n')

  await inVolume(from, root => symlinkSync(directory, join(root, 'seed')))
  await t.rejects(node.move(from, node.next(from), volume, during), /seed is a link/)
  debugfs(from, 'rm seed', 'clri data')
  debugfs(from, 'clri <2>')
  const refusal: unknown = await node.move(from, node.next(from), volume, during).catch(error => error)
  t.type(refusal, MoveRefusedError)
  t.match(refusal, { message: /its file system is damaged/ })
})

t.test('a node that reads slowly holds a volume only until the move is called off', async t => {
  const from = await volumeWith('head -c 40000000 /dev/urandom > all', 64)
  await node.transfer.serve(HOST, 0)
  node.offered = { directory: from.disks, isRunning: false, fileSystem: 'volume.ext4' }
  const client = new FileClient(
    { host: HOST, port: node.transfer.port },
    await node.transfer.keyFor('files'),
    from.signal
  )
  t.teardown(() => client.close())
  const archive = await client.stream(`${diskPath({ vm: 'V', install: 1, move: 1, node: 'B' })}/volume.ext4?tree`)
  t.not(deviceOf(volumeFile(from)), null)
  node.offered = null
  await inTurn(volumeFile(from), async () => {})
  await until(async () => deviceOf(volumeFile(from)) === null)
  await t.rejects(archive.toArray(), /aborted/)
})
