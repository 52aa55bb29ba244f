/** Updates of a service with an uploads volume and a slow start, in both orders, then a restart and a drain. */
import { GALLERY, linesOf, writeGallery } from '../../rig/fixtures/gallery.ts'
import { Load } from '../../rig/clients/load.ts'
import type { Shop } from '../../rig/fixtures/shop.ts'
import { type AppHosts, HOSTS } from '../../rig/steps/applications.ts'
import { expectOk, until } from '../../rig/fleet.ts'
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

export async function* updateVolumeService(cluster: AppHosts, shop: Shop, updates: number): AsyncGenerator<Cycle> {
  const apply = async (version: string, isConcurrent: boolean): Promise<unknown> =>
    expectOk(await cluster.apply(writeGallery(shop, version, { isConcurrent, startSeconds: START_SECONDS }), ['--yes']))
  await apply('first', true)
  for (const isConcurrent of [true, false]) {
    for (let nth = 1; nth <= updates; nth++) {
      const [version, order] = isConcurrent ? [`concurrent-${nth}`, 'start, end'] : [`alone-${nth}`, 'end, start']
      yield await underLoad(cluster.addresses, version, order, async () => await apply(version, isConcurrent))
    }
  }
  const restart = async (): Promise<string> => await cluster.hivemind('app', 'restart', 'gallery')
  yield await underLoad(cluster.addresses, 'restart', 'end, start', restart)
  const home = HOSTS.find(host => cluster.containers(host).length > 0) ?? ''
  const others = HOSTS.filter(host => host !== home).map(host => cluster.network.ip(host))
  const drain = async (): Promise<string> => await cluster.hivemind('node', 'drain', home)
  yield await underLoad(others, 'drain', 'end, start', drain)
}
