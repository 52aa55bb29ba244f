/** What the voters hold at each stop, measured and judged as in a soak. */
import { readdirSync } from 'node:fs'
import { NODES } from '../mixed/steps.ts'
import { type Reading, takeSample } from '../soak/samples.ts'
import type { Site } from './site.ts'

/** These may grow for longer than 14 months, or are limited by their size and not by time. */
export const HISTORIES: Readonly<Record<string, string>> = {
  wal: 'a node keeps ten million entries',
  db: 'it has the indexes of the log',
  'join-token': 'up to 10,000 are kept until the next epoch',
  'ssh-usage': 'usage is kept for 24 months',
  spending: 'it is kept for 24 months',
  'hivemind-run': 'a job keeps its last 20 runs'
}

/** Memory is left to the soak, whose processes do not restart. */
export async function sampleOf ({ cluster, client }: Site): Promise<readonly Reading[]> {
  const ofNodes = await takeSample(NODES.map(node => cluster.machine(node).agent))
  const stored = readdirSync(cluster.path('repository'), { recursive: true, withFileTypes: true })
  return [
    ...ofNodes.filter(([quantity]) => quantity !== 'memory MiB'),
    ['files', 'the snapshots of restic', stored.filter(({ parentPath }) => parentPath.endsWith('/snapshots')).length],
    ['resources', 'join-token', (await client.call('join-token-list')).items.length]
  ]
}
