/** A fleet whose node `b` has its data on a disk that the test can fill. */
import { join } from 'node:path'
import type { Test } from 'tap'
import { Cleanup } from '../cleanup.ts'
import { Image } from '../hosts/disk-image.ts'
import { Site } from '../site.ts'

export function fleetWithSmallDisk(t: Test): { readonly site: Site; readonly image: Image } {
  const cleanup = new Cleanup()
  const image = new Image(cleanup, 'ext4', 400)
  const site = new Site({ each: name => (name === 'b' ? { dataDir: join(image.path, 'b') } : {}) })
  t.teardown(async () => {
    await site.stopProcesses()
    await site.stop()
    cleanup.run()
  })
  return { site, image }
}
