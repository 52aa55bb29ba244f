/** Devices and ports of guests that are not listed are removed, also by a repair that ends after the role. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { Guests } from '../../../src/hypervisor/guests/guests.ts'
import type { NodeServices } from '../../../src/hypervisor/guests/services.ts'

t.test('guests stay listed when the role has ended', async t => {
  const directory = t.testdir()
  mkdirSync(join(directory, 'V1'))
  const node = { changed: () => {} } as NodeServices
  const guests = new Guests(directory, node, AbortSignal.abort())
  guests.begin()
  await guests.ended()
  t.same([...guests.all].map(({ id }) => id), ['V1'])
})
