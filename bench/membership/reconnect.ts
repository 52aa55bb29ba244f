/**
 * A reconnect storm: the only voter is killed, and starts again with a fifth of a core. Limit: within 120 s of its
 * start, all members are connected and have a new write. Needs root, for a cgroup.
 *
 * The members are light, as in `cluster-size`. All dial from one address, and the voter cannot dial them, as behind a
 * router with NAT. `--members 200`, `--cores 0.2`, `--agent FILE` to restart the voter from the bundle of another
 * checkout, `--json`.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Site, until } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { limitCpu } from './groups/cpu-limit.ts'
import { LightCluster } from './groups/light-cluster.ts'

const LIMIT_MS = 120_000
const POLL_MS = 500

const { values } = parseArgs({
  options: {
    members: { type: 'string', default: '200' },
    cores: { type: 'string', default: '0.2' },
    agent: { type: 'string' },
    json: { type: 'boolean', default: false }
  }
})
const members = Number(values.members)
const cores = Number(values.cores)
const site = new Site()
const prefix = limitCpu(cores)
const light = new LightCluster()

const voter = await site.init()
const append = async (): Promise<number> => (await voter.client.log.append({ type: 'bench.storm', payload: 1 })).index
await light.join(members, voter.address, await site.token(['--uses', String(members)]))
await light.follow()
await light.arrivals([await append()])
await site.node(voter.name).kill()
await light.closePorts()

const startedAt = Date.now()
site.node(voter.name).launch({ prefix, ...(values.agent === undefined ? {} : { program: values.agent }) })
/** The seconds after which the number of connected members changed, and that number. */
const progress: Array<{ readonly seconds: number; readonly connected: number }> = []
let connected = 0
while (connected < members && Date.now() - startedAt < LIMIT_MS) {
  await delay(POLL_MS)
  const before = connected
  connected = await light.count('connected')
  if (connected !== before) progress.push({ seconds: (Date.now() - startedAt) / 1_000, connected })
}
const [arrivedAt = Infinity] = connected < members ? [] : await light.arrivals([await until('a write', append)])
const writeMs = arrivedAt - startedAt
const isMet = writeMs <= LIMIT_MS

const secondsText = (seconds = Infinity): string => (Number.isFinite(seconds) ? seconds.toFixed(1) : 'never')
const secondsUntil = (count: number): string => secondsText(progress.find(one => one.connected >= count)?.seconds)
console.log(
  values.json
    ? JSON.stringify({ members, cores, progress, connected, writeMs, isMet })
    : [
        `${members} members behind one address, and a voter with ${cores} cores`,
        '| what | seconds after the voter was started |',
        '|---|---|',
        `| the first member is connected | ${secondsUntil(1)} |`,
        `| half of them are connected | ${secondsUntil(members / 2)} |`,
        `| all are connected | ${secondsUntil(members)} |`,
        `| all have a new write | ${secondsText(writeMs / 1_000)} |`,
        `connected at the end: ${connected}; limit: ${LIMIT_MS / 1_000} s; ${isMet ? 'met' : 'not met'}`,
        loadAverageText()
      ].join('\n')
)
process.exit(isMet ? 0 : 1)
