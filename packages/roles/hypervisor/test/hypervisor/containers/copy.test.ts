/** Goal: a copy stays within the files, the rights and the memory of its container. Method: real containers. */
import { execFileSync } from 'node:child_process'
import { hash, randomBytes } from 'node:crypto'
import { closeSync, existsSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { Duplex, PassThrough, Readable } from 'node:stream'
import { receiveFiles, sendFiles, localTree as tree } from '@hivemind/system/copy'
import t from 'tap'
import { containerTree } from '../../../src/hypervisor/drivers/container/copy/container-tree.ts'
import { copyFiles } from '../../../src/hypervisor/drivers/container/copy/copy.ts'
import { container } from '../../../src/hypervisor/drivers/container/driver.ts'
import { readRun } from '../../../src/hypervisor/drivers/container/run-record.ts'
import { ContainerNode, shell, until } from '../../support/container-node.ts'
import { dockerArchive } from '../../support/tar-archive.ts'

const BUSYBOX = '/bin/busybox'
const skip = (await container.problem()) ?? (existsSync(BUSYBOX) ? false : 'busybox-static is not installed')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const node = new ContainerNode(
  dockerArchive({ Cmd: [BUSYBOX, 'sleep', '600'] }, [
    [
      { type: 'file', name: 'bin/busybox', text: readFileSync(BUSYBOX) },
      { type: 'link', name: 'bin/sh', text: BUSYBOX }
    ]
  ])
)
t.teardown(async () => await node.remove())
const guest = await node.start('box', { memoryMiB: 32 })
const large = randomBytes(60_000_001)
const home = t.testdir({ large, small: 'new', outside: { secret: 'of the node' } })
const { signal: never } = new AbortController()

const inside = async (line: string): Promise<string> => (await shell(guest, line)).stdout
const archiveOf = (name: string) => sendFiles(tree, `${home}/${name}`, false)

async function copyIn(archive: Iterable<Buffer> | AsyncIterable<Buffer>, path: string, more = {}, signal = never) {
  // @ts-expect-error The types allow only a pair of web streams, but Node also takes its own.
  const stream = Duplex.from({ readable: Readable.from(archive), writable: new PassThrough() })
  return await copyFiles(guest, { vm: 'box', direction: 'in', path, name: 'copy', ...more }, { data: stream, signal })
}

async function copyOut(path: string, name: string, more = {}) {
  const chunks: Buffer[] = []
  const stream = new Duplex({
    read() {},
    write(chunk, _, done) {
      chunks.push(chunk)
      done()
    }
  })
  await copyFiles(
    guest,
    { vm: 'box', direction: 'out', path, followsLink: true, ...more },
    { data: stream, signal: never }
  )
  return await receiveFiles(chunks, { tree, path: home, name, allowsAnyLink: false })
}

t.test('a file that is larger than the memory of the container goes in and out', async t => {
  await copyIn(archiveOf('large'), '/large')
  await copyOut('large', 'back')
  t.equal(hash('sha1', readFileSync(`${home}/back`)), hash('sha1', large))
})

t.test('a tmpfs takes no more than that memory, and the container survives the attempt', async t => {
  await t.rejects(copyIn(archiveOf('large'), '/dev/shm'), /lack of memory/)
  t.equal(await inside('ls -A /dev/shm; echo alive'), 'alive\n')
})

t.test('links lead to where they lead in the container, and /proc is closed', async t => {
  await inside(`mkdir -p ${home}/outside; ln -s ${'../'.repeat(20)}${home}/outside /up; ln -s ${home}/outside /way`)
  await t.rejects(copyOut('/up/secret', 'none'), /no such file/)
  await t.rejects(copyOut(`/proc/1/root${home}/outside/secret`, 'none'), /\/proc is not a regular file or folder/)
  await copyIn(archiveOf('small'), '/way')
  t.strictSame([await inside('cat /up/copy'), readdirSync(`${home}/outside`)], ['new', ['secret']])
})

t.test('a folder that is swapped for a link all the time never leads to the node', async t => {
  await inside(`mkdir -p /race/folder; printf own > /race/folder/secret; ln -s ${home}/outside /race/link`)
  const swapping = inside('cd /race; until test -e end; do mv folder x; mv x folder; mv link x; mv x link; done')
  const root = openSync(`/proc/${readRun(guest)?.pid}/root`, 'r')
  const files = containerTree(root)
  const seen = new Set<string>()
  for (let [changes, last] = [0, '']; changes < 200;) {
    try {
      last = files.pin('/race/x', folder => readFileSync(`${folder}/secret`, 'utf8'))
      seen.add(last)
    } catch {
      if (last !== '') changes++
      last = ''
    }
  }
  files.pin('/race', folder => writeFileSync(`${folder}/end`, ''))
  closeSync(root)
  await swapping
  t.strictSame([...seen], ['own'])
})

t.test('fifos, devices and names that cannot travel are reported, and not opened', async t => {
  await inside('mkdir /odd; cd /odd; mkfifo fifo; mknod null c 1 3; touch plain "$(printf "z\\377")"')
  const { leftOut } = await copyOut('/odd', 'odd')
  t.strictSame([leftOut.map(({ path }) => path), readdirSync(`${home}/odd`)], [['fifo', 'null', 'z\uFFFD'], ['plain']])
  await t.rejects(copyIn(archiveOf('small'), '/odd/fifo'), /is no plain file/)
})

t.test('a copy has the rights of its user, who owns the new files', async t => {
  const user = { uid: 33, gid: 34 }
  await inside('touch /private; chmod 660 /private')
  await t.rejects(copyOut('/private', 'none', { user }), /\/private: permission denied for user 33/)
  await copyIn(archiveOf('small'), '/dev/shm', { user })
  t.equal(await inside('stat -c %u:%g /dev/shm/copy'), '33:34\n')
})

/** Begin to replace a file, and send only a part. */
async function stalledCopy(signal: AbortSignal) {
  await inside('mkdir -p /kept; echo old > /kept/copy')
  const archive = new PassThrough()
  const [header, start] = archiveOf('large')
  for (const chunk of [header, start]) archive.write(chunk)
  const error = copyIn(archive, '/kept', {}, signal).then(
    () => '',
    ({ message }: Error) => message
  )
  await until(async () => (await inside('ls -A /kept')).includes('partial'))
  return { error }
}

t.test('a lost client leaves the old file, and no other', async t => {
  const lost = new AbortController()
  const { error } = await stalledCopy(lost.signal)
  lost.abort()
  t.not(await error, '')
  t.equal(await inside('ls -A /kept; cat /kept/copy'), 'copy\nold\n')
})

t.test('the copier runs without the signal that opens a debugger', async t => {
  const lost = new AbortController()
  const { error } = await stalledCopy(lost.signal)
  const children = execFileSync('ps', ['-ww', '-o', 'args=', '--ppid', String(process.pid)], { encoding: 'utf8' })
  lost.abort()
  await error
  t.match(children, /--disable-sigusr1 .*copier/)
})

t.test('a copy does not keep its container from stopping', async t => {
  const { error } = await stalledCopy(never)
  await container.stop(guest)
  t.equal(await error, 'box has stopped')
})
