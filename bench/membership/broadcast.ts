/**
 * Time until a broadcast reaches each of 60 agents. Limits: it reaches all of them, within 2 s (p99).
 *
 * Starts agents on loopback in steps, three of them voters, and watches a topic on each. `--members 60`, `--runs 100`,
 * `--pause 500` (milliseconds between broadcasts), `--json`.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { loadAverageText } from '../measure/comparison.ts'
import { residentBytes } from '../measure/processes.ts'
import { quantilesOf } from '../measure/quantiles.ts'
import { EventTracker } from './groups/event-tracker.ts'
import { type HivemindAgents, startHivemindGroup } from './groups/hivemind-group.ts'

const P99_MS_MAX = 2_000
const TIMEOUT_MS = 10_000
const TOPIC = 'bench'

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: '60' },
    runs: { type: 'string', default: '100' },
    pause: { type: 'string', default: '500' },
    json: { type: 'boolean', default: false }
  }
})
const members = Number(values.members)
const runs = Number(values.runs)
const pauseMs = Number(values.pause)

const memoryMb = (group: HivemindAgents): number =>
  group.running().reduce((sum, name) => sum + residentBytes(group.pid(name)), 0) / group.running().length / 1e6

const timesMs: number[] = []
const tracker = new EventTracker()
const sentAt = new Map<string, number>()

async function watch(group: HivemindAgents, name: string): Promise<void> {
  for await (const { value } of group.client(name).broadcasts(TOPIC)) {
    const at = sentAt.get(String(value))
    if (at !== undefined) timesMs.push(performance.now() - at)
    tracker.received(name, `event ${String(value)}`)
  }
}

/** @returns how many agents missed the broadcast */
async function send(group: HivemindAgents, from: string, value: string): Promise<number> {
  const delivery = tracker.expect(`event ${value}`, group.running())
  await group.client(from).call('broadcast-send', { body: { topic: TOPIC, value } })
  return (await delivery.wait(TIMEOUT_MS)).missing.length
}

const group = await startHivemindGroup()
try {
  await group.grow(members)
  const beforeMb = memoryMb(group)
  for (const name of group.running()) void watch(group, name)
  let tries = 1
  while ((await send(group, 'a', `first-${tries}`)) > 0) tries++
  console.error(`all take part after ${tries} broadcasts`)
  let missed = 0
  for (let run = 0; run < runs; run++) {
    await delay(pauseMs)
    const names = group.running()
    sentAt.set(`run-${run}`, performance.now())
    missed += await send(group, names[(run * 7) % names.length] ?? '', `run-${run}`)
  }
  group.check()
  const result = { members, runs, missed, ...quantilesOf(timesMs), beforeMb, afterMb: memoryMb(group) }
  const isMet = missed === 0 && result.p99Ms <= P99_MS_MAX
  if (!isMet) process.exitCode = 1
  const times = [result.p50Ms, result.p99Ms, result.maxMs].map(ms => ms.toFixed(0)).join(' | ')
  console.log(
    values.json
      ? JSON.stringify(result)
      : [
          '| agents | broadcasts | missed | p50 ms | p99 ms | max ms | MB before | MB after |',
          '|---|---|---|---|---|---|---|---|',
          `| ${members} | ${runs} | ${missed} | ${times} | ${beforeMb.toFixed(0)} | ${result.afterMb.toFixed(0)} |`,
          `limits: none missed, ${P99_MS_MAX} ms (p99); ${isMet ? 'met' : 'not met'}`,
          loadAverageText()
        ].join('\n')
  )
} finally {
  await group.stop()
}
process.exit()
