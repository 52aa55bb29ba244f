/** Updates of a service with an uploads volume and a slow start, in both orders, then a restart and a drain. */

import { Load } from '../../rig/clients/load.ts'
import { GALLERY, linesOf, writeGallery } from '../../rig/fixtures/gallery.ts'
import type { Shop } from '../../rig/fixtures/shop.ts'
import { expectOk, type Site, until } from '../../rig/index.ts'
import { applyFile, balancersOf, containersOf, HOSTS } from '../../rig/steps/applications.ts'
import type { Cycle } from '../fault.ts'

const START_SECONDS = 3

/** @param order - the starts and ends of the program that the change must cause */
async function underLoad(
  addresses: readonly string[],
  title: string,
  order: string,
  change: () => Promise<unknown>
): Promise<Cycle> {
  const [address = ''] = addresses
  const runs = await linesOf(address, 'runs')
  const requests = await linesOf(address, 'requests')
  const load = new Load(addresses, GALLERY)
  const newRuns = async (): Promise<readonly string[]> => (await linesOf(address, 'runs')).slice(runs.length)
  try {
    await change()
    await until('a start and an end', async () => (await newRuns()).length >= 2)
  } finally {
    await load.stop()
  }
  const events = (await newRuns()).map(line => line.split(' ')[0]).join(', ')
  const stored = (await linesOf(address, 'requests')).length - requests.length
  const isEachStoredOnce = stored <= load.answered && stored >= load.answered - load.failures.length
  return {
    summary:
      `${title}: ${events}; ${load.answered} requests, ${load.failures.length} failed, ` +
      `the slowest took ${(load.slowestMs / 1_000).toFixed(1)} s`,
    errors: [
      ...(events === order ? [] : [`expected ${order}`]),
      ...(isEachStoredOnce ? [] : [`the volume has ${stored} of the requests`]),
      ...load.failures
    ]
  }
}

export async function* updateVolumeService(site: Site, shop: Shop, updates: number): AsyncGenerator<Cycle> {
  const apply = async (version: string, isConcurrent: boolean): Promise<unknown> =>
    expectOk(
      await applyFile(site, writeGallery(shop, version, { isConcurrent, startSeconds: START_SECONDS }), ['--yes'])
    )
  await apply('first', true)
  for (const isConcurrent of [true, false]) {
    for (let nth = 1; nth <= updates; nth++) {
      const [version, order] = isConcurrent ? [`concurrent-${nth}`, 'start, end'] : [`alone-${nth}`, 'end, start']
      yield await underLoad(balancersOf(site), version, order, async () => await apply(version, isConcurrent))
    }
  }
  const restart = async (): Promise<string> => await site.run('app restart gallery')
  yield await underLoad(balancersOf(site), 'restart', 'end, start', restart)
  const home = HOSTS.find(host => containersOf(site, host).length > 0) ?? ''
  const others = HOSTS.filter(host => host !== home).map(host => site.network.ip(host))
  const drain = async (): Promise<string> => await site.run('node drain', home)
  yield await underLoad(others, 'drain', 'end, start', drain)
}
