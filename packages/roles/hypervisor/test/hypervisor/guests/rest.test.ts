/** The cheap test of a resting container sees what its status would see. Starts runc. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { container } from '../../../src/hypervisor/drivers/container/driver.ts'
import { bundleOf } from '../../../src/hypervisor/drivers/container/paths.ts'
import { isAlive, readRun } from '../../../src/hypervisor/drivers/container/run-record.ts'
import { outputOf } from '../../../src/hypervisor/drivers/container/runtime.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { fileSystemProblem } from '../../../src/hypervisor/volumes/file-system.ts'
import { ContainerNode, shell, until } from '../../support/container-node.ts'
import { dockerArchive } from '../../support/tar-archive.ts'

const BUSYBOX = '/bin/busybox'
const skip = (await container.problem()) ?? fileSystemProblem() ?? (existsSync(BUSYBOX) ? false : 'busybox is missing')

const EVENTS: Readonly<Record<string, (guest: Guest) => unknown>> = {
  async 'its program and conmon are killed'(guest) {
    const run = await until(() => readRun(guest))
    process.kill(Number(readFileSync(join(bundleOf(guest), 'conmon.pid'), 'utf8')), 'SIGKILL')
    process.kill(run.pid, 'SIGKILL')
    await until(() => !isAlive(run))
  },
  'it writes to its disk': async guest => await shell(guest, 'busybox fallocate -l 16M /data'),
  'its output begins a new file'(guest) {
    rmSync(outputOf(guest))
    writeFileSync(outputOf(guest), '')
  },
  'its record is overwritten in place'(guest) {
    writeFileSync(join(bundleOf(guest), 'run.json'), JSON.stringify({ ...readRun(guest), failures: 1 }))
  },
  'a pause is left over': guest => writeFileSync(join(bundleOf(guest), 'paused'), '')
}

t.test('a container rests until something happens', { skip }, async t => {
  const node = new ContainerNode(
    dockerArchive({ Cmd: [BUSYBOX, 'sleep', '1d'] }, [
      [
        { type: 'file', name: 'bin/busybox', text: readFileSync(BUSYBOX) },
        { type: 'link', name: 'bin/sh', text: 'busybox' }
      ]
    ])
  )
  t.teardown(async () => await node.remove())
  await Promise.all(
    Object.entries(EVENTS).map(async ([event, cause], index) => {
      const guest = await node.start(`resting-${index}`, { disks: [{ name: 'root', sizeMiB: 64 }] })
      const hasChanged = await until('its rest', async () => {
        const test = container.watchStatus?.(guest, await container.status(guest))
        return test?.() === false && test
      })
      await cause(guest)
      t.equal(hasChanged(), true, event)
    })
  )
})
