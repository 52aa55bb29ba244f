/**
 * How a pool follows the requests to its service, beside release 0.1.1: both decide on the same traces, in the model of
 * `scale simulate --every`. Limits: on waves and ramps at most half its time above the target, on bursts and noise no
 * more; at most 10 % more money; never above a budget that is too small for the load.
 *
 * `--set tuning` for the traces on which the policy was tuned. `--agents` sends one ramp to real agents of each release
 * instead, in seven minutes: too short for a forecast, and it counts seconds instead of started hours.
 *
 * `--traces DIRECTORY` adds two traces of the Internet Traffic Archive, which are not in this repository:
 * `invocation_count.csv` of github.com/nimamahmoudi/worldcup98-dataset (the 1998 World Cup), and `workload.txt` from
 * `dataset/nasa/workload.tbz2` of github.com/reconfigurable-ml-pipeline/web-service-datasets (NASA, 1995).
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { POOL } from '@hivemind/contracts'
import { type Decider, type Replay, replayTrace } from '../../packages/roles/fleet/src/simulation/simulator.ts'
import { oldRelease, RELEASES } from '../../test/rig/old-release.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { type Trace, tracesOf } from './load/load-traces.ts'
import { type Figures, sendToAgents } from './load/scaled-service.ts'

const SLOW_MAX = { wave: 0.5, ramp: 0.5, burst: 1, noise: 1 }
const MONEY_MAX = 1.1
/** Requests a second at the top of a trace: for a small pool, and for a larger one. */
const PEAKS = [400, 1_600]
const SERVICE = { route: 'shop', baselineMs: 50, perMachine: 100 }
/** A cent an hour. */
const PRICE = 672
/** The part of the machines for the peak that the small budget pays. */
const PAID = 0.6

const { values } = parseArgs({
  options: { set: { type: 'string', default: 'held-out' }, traces: { type: 'string' }, agents: { type: 'boolean' } }
})
if (values.set !== 'tuning' && values.set !== 'held-out') throw new Error('--set: expected tuning or held-out')
const old = oldRelease(RELEASES['0.1.1'])
if (old === null) throw new Error('the history of this checkout does not reach back to release 0.1.1')
const traces = tracesOf(values.set, values.traces)

/** A pool with the default settings. */
function replayOf({ loads }: Trace, peak: number, budget = 0): Replay {
  const order = { provider: 'local', region: 'here', size: 'one', image: 'any' }
  const policy = POOL.schema.parse({ ...order, service: 'shop', minimum: 1, maximum: 50, price: PRICE, budget })
  return { policy, service: SERVICE, loads: loads.map(load => load * peak), everySeconds: 60, startSeconds: 90 }
}

function figuresOf(replay: Replay, decider?: Decider): Figures {
  const steps = [...replayTrace(replay, decider)]
  return { slowSeconds: steps.reduce((sum, step) => sum + step.slowSeconds, 0), cost: steps.at(-1)?.spent ?? 0 }
}

function keepsBudget(trace: Trace, peak: number): boolean {
  const budget = PRICE * Math.ceil((PAID * peak) / SERVICE.perMachine)
  return [...replayTrace(replayOf(trace, peak, budget))].every(({ committed }) => committed <= budget)
}

function report({ shape, source }: Trace, peak: number, before: Figures, now: Figures, isKept = true): void {
  const ratio = (field: keyof Figures): string =>
    `${before[field]} → ${now[field]} (${(now[field] / before[field]).toFixed(2)})`
  const misses = [
    ...(now.slowSeconds > before.slowSeconds * SLOW_MAX[shape] ? ['time'] : []),
    ...(now.cost > before.cost * MONEY_MAX ? ['money'] : []),
    ...(isKept ? [] : ['budget'])
  ]
  const verdict = misses.length === 0 ? 'met' : `NOT MET: ${misses.join(', ')}`
  console.log(`| ${[shape, source, peak, ratio('slowSeconds'), ratio('cost'), verdict].join(' | ')} |`)
  if (misses.length > 0) process.exitCode = 1
}

const cost = values.agents ? 'seconds of machines' : 'cents'
console.log(
  `| shape | source | peak | seconds above the target, 0.1.1 → now | ${cost} | limits |\n${'|---'.repeat(6)}|`
)
if (values.agents) {
  const ramp = traces.find(({ shape }) => shape === 'ramp') as Trace
  const before = await sendToAgents(ramp, old.hivemind)
  const now = await sendToAgents(ramp, join(import.meta.dirname, '../../packages/node/cli/bin/hivemind.js'))
  report(ramp, now.peak, before, now)
  console.log(`requests that failed: ${before.failed} → ${now.failed}; ${loadAverageText()}`)
} else {
  const decider = (await import(join(old.root, 'node_modules/@hivemind/role-fleet/dist/decision-log.js'))) as Decider
  for (const trace of traces)
    for (const peak of PEAKS) {
      const replay = replayOf(trace, peak)
      report(trace, peak, figuresOf(replay, decider), figuresOf(replay), keepsBudget(trace, peak))
    }
}
