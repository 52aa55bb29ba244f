/** Command line, limit and output of the benches that compare a duration with etcd. */
import { parseArgs } from 'node:util'
import { loadAverageText } from '../../measure/comparison.ts'
import { hasPeer } from '../../measure/processes.ts'
import { quantilesOf } from '../../measure/quantiles.ts'

export interface TimeOptions {
  readonly withEtcd: boolean
  readonly runs: number
  /** Number of entries in the log. */
  readonly entries: number
  readonly json: boolean
}

export function parseOptions(): TimeOptions {
  const { values } = parseArgs({
    options: {
      peer: { type: 'string' },
      runs: { type: 'string', default: '5' },
      entries: { type: 'string', default: '100000' },
      json: { type: 'boolean', default: false }
    }
  })
  const { peer, runs, entries, json } = values
  return { withEtcd: hasPeer(peer, 'etcd'), runs: Number(runs), entries: Number(entries), json }
}

/**
 * Measure the clusters in turn, and print the result. The exit code is 1 when ours takes longer than the limit.
 *
 * @param clusters - ours first
 * @param limitMs - for the median of ours
 * @param measure - returns milliseconds
 */
export async function compareTimes<Cluster extends { readonly name: string }>(
  clusters: readonly Cluster[],
  { runs, entries, json }: TimeOptions,
  limitMs: number,
  measure: (cluster: Cluster, run: number) => Promise<number>
): Promise<void> {
  const times = new Map<Cluster, number[]>(clusters.map(cluster => [cluster, []]))
  for (let run = 0; run < runs; run++) for (const [cluster, taken] of times) taken.push(await measure(cluster, run))
  const rows = [...times].map(([{ name }, taken]) => ({ cluster: name, ...quantilesOf(taken) }))
  const isMet = (rows[0]?.p50Ms ?? Number.POSITIVE_INFINITY) <= limitMs
  if (!isMet) process.exitCode = 1
  console.log(
    json
      ? JSON.stringify(rows)
      : [
          '| cluster | entries | runs | p50 ms | max ms |',
          '|---|---|---|---|---|',
          ...rows.map(
            ({ cluster, count, p50Ms, maxMs }) =>
              `| ${cluster} | ${entries} | ${count} | ${p50Ms.toFixed(0)} | ${maxMs.toFixed(0)} |`
          ),
          `limit: p50 at most ${limitMs} ms; ${isMet ? 'met' : 'not met'}`,
          loadAverageText()
        ].join('\n')
  )
}
