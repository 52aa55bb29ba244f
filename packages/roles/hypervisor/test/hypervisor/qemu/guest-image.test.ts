import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import t from 'tap'
import { guestImage, lacksForGuests } from '../../support/guest-image.ts'

void t.test(
  'the demo guest has BusyBox, and modules after those that they need',
  {
    skip: lacksForGuests()
  },
  async t => {
    const { initrd } = await guestImage(t)
    const { stdout } = spawnSync('busybox', ['cpio', '-t'], { input: readFileSync(initrd), encoding: 'utf8' })
    const files = stdout.split('\n')
    t.ok(files.includes('init') && files.includes('bin/busybox'))
    const modules = files.flatMap(path => /^modules\/\d\d-(\w+)\.ko$/.exec(path)?.[1] ?? [])
    // Without modules, everything is built into the kernel.
    if (modules.includes('virtio_net')) t.ok(modules.indexOf('virtio_net') > modules.indexOf('net_failover'))
  }
)
