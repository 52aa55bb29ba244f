/** What the voters hold at each stop, measured and judged as in a soak. */
import type { MachineSite } from '../mixed/site.ts'
import { NODES } from '../mixed/steps.ts'
import { type Reading, takeSample } from '../soak/samples.ts'

const RESTIC_CACHE = 'it keeps up to 768 folders for each repository, and begins anew at each boot'

/** These may grow for longer than 14 months, or are limited by their size and not by time. */
export const HISTORIES: Readonly<Record<string, string>> = {
  wal: 'a node keeps ten million entries',
  db: 'it has the indexes of the log',
  'compile-cache': 'it has a file for each module that was ever loaded',
  'roles/nginx/history': 'it keeps as many slots as a day has',
  'roles/nginx/recent-history': 'it keeps as many slots as an hour has',
  'roles/hypervisor/restic-cache': RESTIC_CACHE,
  'roles/hivemind-backup/cache': RESTIC_CACHE,
  'join-token': 'up to 10,000 are kept until the next epoch',
  'ssh-usage': 'usage is kept for 24 months',
  spending: 'it is kept for 24 months',
  'hivemind-run': 'a job keeps its last 20 runs'
}

/** Memory and descriptors are left to the soak. Here they follow the restarts, and how long connections were idle. */
export async function sampleOf(site: MachineSite): Promise<readonly Reading[]> {
  const ofNodes = await takeSample(NODES.map(node => site.node(node).agent))
  return [
    ...ofNodes.filter(([quantity]) => !/memory|heap|descriptors/.test(quantity)),
    ['resources', 'join-token', (await site.a.client.call('join-token-list')).items.length]
  ]
}
