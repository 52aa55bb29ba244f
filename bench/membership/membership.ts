/**
 * Time until all members know that one was killed, left or joined, or know of an event. Limits: a kill is known within
 * 1 s (p50), and no member misses anything.
 *
 * Starts agents on loopback, three of them voters, and with `--peer serf` as many serf agents after them (Debian
 * package `serf`). `--members 10,60`, `--runs 10`, `--settle 90` (seconds before the first scenario),
 * `--pause 2000` (milliseconds before each scenario), `--json`.
 *
 * Each run kills a random member, lets one leave, lets two join, and sends an event. The bench follows the log stream
 * of each agent, and the log output of each serf agent.
 */
import { parseArgs } from 'node:util'
import { hasPeer } from '../measure/processes.ts'
import { quantilesOf } from '../measure/quantiles.ts'
import { startHivemindGroup } from './groups/hivemind-group.ts'
import { type GroupResult, measureGroup, SCENARIOS, type Scenario } from './groups/membership-scenarios.ts'
import { startSerfGroup } from './groups/serf-group.ts'

const KILLED_P50_MS_MAX = 1_000

const TEXTS: Readonly<Record<Scenario, string>> = {
  killed: 'killed',
  left: 'left',
  joined: 'joined, agent was running',
  started: 'joined, with start of the agent',
  event: 'event'
}

const { values } = parseArgs({
  options: {
    peer: { type: 'string' },
    members: { type: 'string', default: '10,60' },
    runs: { type: 'string', default: '10' },
    pause: { type: 'string', default: '2000' },
    settle: { type: 'string', default: '90' },
    json: { type: 'boolean', default: false }
  }
})

/** @throws {Error} when an option is not a whole number in its range */
function parseNumber(option: string, text: string, min: number, max: number): number {
  const number = Number(text)
  if (Number.isInteger(number) && number >= min && number <= max) return number
  throw new Error(`--${option} is ${text}, expected a whole number from ${min} to ${max}`)
}

const sizes = values.members.split(',').map(text => parseNumber('members', text, 4, 1_000))
const runs = parseNumber('runs', values.runs, 1, 10_000)
const pauseMs = parseNumber('pause', values.pause, 0, 3_600_000)
const settleMs = parseNumber('settle', values.settle, 0, 3_600) * 1_000
const starts = hasPeer(values.peer, 'serf') ? [startHivemindGroup, startSerfGroup] : [startHivemindGroup]

const results: GroupResult[] = []
for (const members of sizes) {
  for (const start of starts) {
    const group = await start()
    try {
      results.push(await measureGroup(group, { members, runs, pauseMs, settleMs }, line => console.error(line)))
    } catch (error) {
      // Keep the results of the other groups, which took minutes.
      console.error(`no result for ${members} members of ${group.product}: ${String(error)}`)
      process.exitCode = 1
    } finally {
      await group.stop()
    }
  }
}

const own = results.filter(({ product }) => product === 'hivemind')
const isMet =
  own.length === sizes.length &&
  own.every(
    ({ timesMs, missing }) =>
      quantilesOf(timesMs.killed).p50Ms <= KILLED_P50_MS_MAX && SCENARIOS.every(scenario => missing[scenario] === 0)
  )
if (!isMet) process.exitCode = 1
console.log(
  values.json
    ? JSON.stringify(results)
    : [
        '| members | event | agents | runs | p50 ms | p99 ms | max ms | missed |',
        '|---|---|---|---|---|---|---|---|',
        ...results.flatMap(({ members, product, timesMs, missing }) =>
          SCENARIOS.map(scenario => {
            const { count, p50Ms, p99Ms, maxMs } = quantilesOf(timesMs[scenario])
            const times = [p50Ms, p99Ms, maxMs].map(ms => ms.toFixed(0)).join(' | ')
            return `| ${members} | ${TEXTS[scenario]} | ${product} | ${count} | ${times} | ${missing[scenario]} |`
          })
        ),
        '',
        '| members | agents | MB | idle CPU % | load average |',
        '|---|---|---|---|---|',
        ...results.map(
          ({ members, product, idleMb, idleCpuPercent, loadAverage }) =>
            `| ${members} | ${product} | ${idleMb.toFixed(0)} | ${idleCpuPercent.toFixed(2)} | ${loadAverage.toFixed(1)} |`
        ),
        `limits: killed known to all within ${KILLED_P50_MS_MAX} ms (p50), nothing missed; ${isMet ? 'met' : 'not met'}`
      ].join('\n')
)
