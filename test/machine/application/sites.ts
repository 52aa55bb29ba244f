/** Twenty applications of site.yaml on the machine's disk of 38 GiB, which also has Debian. */
import assert from 'node:assert/strict'
import type { Part } from '../harness/scenario.ts'
import { apply, exec, removeWithData, type } from './shop.ts'

const SITES = Array.from({ length: 20 }, (_, index) => `site-${index + 1}`)
const AT_ONCE = 4

export const fillWithSites: Part = async machine => {
  if (/^shop /m.test(await type(machine, 'app list'))) await removeWithData(machine, 'shop', ['data', 'files'])
  const waiting = SITES.values()
  await Promise.all(
    Array.from({ length: AT_ONCE }, async () => {
      for (const app of waiting) await apply(machine, 'site.yaml', '-p', app)
    })
  )
  for (const app of SITES) assert.equal(await exec(machine, 'wget -qO- http://store/starts', app), 'started', app)
  const space = await machine.run('df -m --output=size,avail / | tail -1')
  const [sizeMiB = 0, freeMiB = 0] = space.split(/ +/).map(Number)
  assert.ok(freeMiB >= sizeMiB / 10, `only ${freeMiB} of ${sizeMiB} MiB are free`)
}
