/**
 * Goal: the exit code of a container that was made for a copy tells whether its volume may have changed.
 * Method: real containers with a real volume.
 */
import { existsSync, readFileSync } from 'node:fs'
import { Duplex, PassThrough, Readable } from 'node:stream'
import { COPY_EXIT } from '@hivemind/contracts'
import { localTree, sendFiles } from '@hivemind/system/copy'
import t from 'tap'
import { copyFiles } from '../../../src/hypervisor/drivers/container/copy/copy.ts'
import { container } from '../../../src/hypervisor/drivers/container/driver.ts'
import { fileSystemProblem } from '../../../src/hypervisor/volumes/file-system.ts'
import { ContainerNode, ended } from '../../support/container-node.ts'
import { dockerArchive } from '../../support/tar-archive.ts'

const BUSYBOX = '/bin/busybox'
const skip = (await container.problem()) ?? fileSystemProblem() ?? (!existsSync(BUSYBOX) && 'needs busybox-static')

const CASES = [
  { what: 'breaks off within a file', path: '/data', bytes: 4_096, exit: 'broken' },
  { what: 'is refused before its first file', path: '/bin', bytes: Infinity, exit: 'untouched' },
  { what: 'arrives whole', path: '/data', bytes: Infinity, exit: 'complete' }
] as const

t.test('a copy into a stopped service', { skip }, async t => {
  const node = new ContainerNode(
    dockerArchive({ Cmd: [BUSYBOX, 'sleep', '600'] }, [
      [{ type: 'file', name: 'bin/busybox', text: readFileSync(BUSYBOX) }]
    ])
  )
  t.teardown(async () => await node.remove())
  await node.addVolume('data')
  const chunks = sendFiles(localTree, `${t.testdir({ file: 'x'.repeat(10_000) })}/file`, false)
  const archive = Buffer.concat(Array.from(chunks, chunk => Buffer.from(chunk)))

  for (const { what, path, bytes, exit } of CASES) {
    await t.test(`it ends as ${exit} if it ${what}`, async t => {
      const guest = await node.start(exit, { volumes: [{ name: 'data', path: '/data', readOnly: false }] })
      // @ts-expect-error The types allow only a pair of web streams, but Node also takes its own.
      const stream = Duplex.from({ readable: Readable.from([archive.subarray(0, bytes)]), writable: new PassThrough() })
      const request = { vm: exit, direction: 'in', path, name: 'file', key: 'key' } as const
      const copying = copyFiles(guest, request, { data: stream, signal: guest.signal })
      await (exit === 'complete' ? t.resolves(copying) : t.rejects(copying))
      t.equal((await ended(guest)).program?.exit?.code, COPY_EXIT[exit])
    })
  }
})
