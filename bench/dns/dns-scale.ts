/**
 * Memory, start-up time and changes of one name server with many names: 100,000 static records, and 3,000 nodes with 10
 * services each; and with a tenth of them. Limits: 500 MB; a change is answered within 200 ms and needs 10 ms of CPU
 * time; ten times the names need at most ten times the memory and the start-up time.
 *
 * It sends the state to a real role process, as an agent does. `--records 100000`, `--nodes 3000`, `--changes 50`,
 * `--json`.
 */
import { parseArgs } from 'node:util'
import { loadAverageText } from '../measure/comparison.ts'
import { type DnsScale, measureScale, nodeRows, recordRows } from './servers/dns-scale.ts'

const LIMITS = { mb: 500, changeMs: 200, changeCpuMs: 10, growth: 10 } as const

const { values } = parseArgs({
  options: {
    records: { type: 'string', default: '100000' },
    nodes: { type: 'string', default: '3000' },
    changes: { type: 'string', default: '50' },
    json: { type: 'boolean', default: false }
  }
})
const records = Number(values.records)
const nodes = Number(values.nodes)
const changes = Number(values.changes)

const isMet = (small: DnsScale, large: DnsScale): boolean =>
  large.mb <= LIMITS.mb &&
  large.changeMs <= LIMITS.changeMs &&
  large.changeCpuMs <= LIMITS.changeCpuMs &&
  large.mb <= LIMITS.growth * small.mb &&
  large.startMs <= LIMITS.growth * small.startMs

const pairs = [
  { what: 'static records', count: records, rows: recordRows },
  { what: 'nodes with 10 services', count: nodes, rows: nodeRows }
]
const results: Array<DnsScale & { readonly what: string; readonly count: number }> = []
let areMet = true
for (const { what, count, rows } of pairs) {
  const small = await measureScale(rows(Math.ceil(count / 10)), changes)
  const large = await measureScale(rows(count), changes)
  results.push({ what, count: Math.ceil(count / 10), ...small }, { what, count, ...large })
  areMet &&= isMet(small, large)
}
console.log(
  values.json
    ? JSON.stringify(results)
    : [
        '| names | MB | start ms | change answered after ms (p95) | CPU ms of a change |',
        '|---|---|---|---|---|',
        ...results.map(
          ({ what, count, mb, startMs, changeMs, changeCpuMs }) =>
            `| ${count} ${what} | ${mb.toFixed(0)} | ${startMs.toFixed(0)} | ${changeMs.toFixed(0)} | ${changeCpuMs.toFixed(1)} |`
        ),
        `limits: ${Object.values(LIMITS).join(', ')}; ${areMet ? 'met' : 'not met'}`,
        loadAverageText()
      ].join('\n')
)
process.exitCode = areMet ? 0 : 1
