/** Devices and ports of guests that are not listed are removed, also by a repair that ends after the role. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { GuestNetworks, type NetworkSources } from '../../../src/hypervisor/controllers/guest-networks.ts'
import { Guests } from '../../../src/hypervisor/guests/guests.ts'
import type { NodeServices } from '../../../src/hypervisor/guests/services.ts'
import { remainingGuests } from '../../../src/hypervisor/power/shut-down.ts'

t.test('guests stay listed when the role has ended', async t => {
  const directory = t.testdir()
  mkdirSync(join(directory, 'V1'))
  const node = { changed: () => {} } as NodeServices
  const guests = new Guests(directory, node, AbortSignal.abort())
  guests.begin()
  await guests.ended()
  t.same(
    [...guests.all].map(({ id }) => id),
    ['V1']
  )
})

t.test('on a removed node, a guest whose start was cut short loses its port', async t => {
  const record = JSON.stringify({ name: 'web', driver: 'container', storage: '' })
  const guests = { fetching: {}, installed: { 'guest.json': record }, unreadable: { 'guest.json': '{' } }
  process.chdir(t.testdir({ guests }))
  const all = Object.keys(guests).map(id => ({ id }))
  const networks = new GuestNetworks({ guests: () => ({ all }) } as unknown as NetworkSources)
  const kept: string[] = []
  networks.node.keepOnly = async ids => {
    kept.push(...ids())
  }
  networks.node.leave = async () => {}
  await networks.leave(await remainingGuests())
  t.same(kept, ['unreadable'])
})
