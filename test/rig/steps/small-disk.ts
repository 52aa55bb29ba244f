/** A fleet whose node `b` has its data on a disk that the test can fill. */
import { join } from 'node:path'
import type { Test } from 'tap'
import { Cleanup } from '../cleanup.ts'
import { Fleet } from '../fleet.ts'
import { Image } from '../hosts/disk-image.ts'

export function fleetWithSmallDisk(t: Test): { readonly fleet: Fleet; readonly image: Image } {
  const cleanup = new Cleanup()
  const image = new Image(cleanup, 'ext4', 400)
  const fleet = new Fleet({}, name => (name === 'b' ? { dataDir: join(image.path, 'b') } : {}))
  t.teardown(async () => {
    for (const name of fleet.agents.keys()) await fleet.run(name, ['agent', 'stop', '--processes'])
    await fleet.stop()
    cleanup.run()
  })
  return { fleet, image }
}
