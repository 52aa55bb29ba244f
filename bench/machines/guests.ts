/**
 * Commands for virtual machines beside 5,000 defined ones: list them, find the best node for one, start it, and start
 * 1,000 at once. Limits: 1 s for the list, 100 ms (p50) for the best node, and no address twice.
 *
 * Starts two agents. Their guests do not really run: a role says at once that all is as ordered.
 * `--guests 5000`, `--runs 30`, `--json`.
 */
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { Site, until } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { cpuMs, unsharedBytes } from '../measure/processes.ts'
import { quantilesOf } from '../measure/quantiles.ts'

const LIST_MS_MAX = 1_000
const PLACE_MS_MAX = 100
const AT_ONCE = 1_000
const BATCH = 50
const MIB = 1024 * 1024

const { values } = parseArgs({
  options: {
    guests: { type: 'string', default: '5000' },
    runs: { type: 'string', default: '30' },
    json: { type: 'boolean', default: false }
  }
})
const guests = Number(values.guests)
const runs = Number(values.runs)
const nameOf = (at: number): string => `guest-${String(at).padStart(5, '0')}`

interface Shown {
  readonly name: string
  readonly state: string
  readonly node: string
  readonly address: string
}

const site = new Site()
try {
  const { client } = await site.init()
  await site.join('b', 'a')
  const at = fileURLToPath(
    new URL('../../packages/roles/hypervisor/test/placement/instant-hypervisor.ts', import.meta.url)
  )
  await client.call('role-enable', { body: { source: { type: 'path', at } } })
  await client.call('role-enable', { body: { source: { type: 'package', at: 'placement' } } })
  const ask = async (ask: string, input: Readonly<Record<string, unknown>>): Promise<unknown> => {
    const reply = await client.askRole({ role: 'placement', ask, input, deadlineMs: 60_000 })
    if (reply.type === 'reply') return reply.reply.item.answer
    for await (const { problem } of reply.rows) if (problem !== undefined) throw new Error(problem.detail)
    return null
  }
  const list = async (): Promise<readonly Shown[]> => (await ask('vm-list', {})) as readonly Shown[]
  await until('the network', async () => {
    await ask('network-add', { name: 'lan', subnet: '10.20.0.0/16' })
    return true
  })
  const definition = { memoryMiB: 64, networks: [{ network: 'lan' }] }
  for (let from = 0; from < guests; from += BATCH) {
    await Promise.all(
      Array.from({ length: Math.min(BATCH, guests - from) }, async (_, at) => {
        await client.call('resource-create', { body: { kind: 'vm', name: nameOf(from + at), definition } })
      })
    )
  }
  await until(
    'all guests with an address',
    async () => {
      const all = await list()
      return all.length === guests && all.every(({ address }) => address !== '')
    },
    300_000
  )
  const timed = async (work: () => Promise<unknown>): Promise<number> => {
    const startedAt = performance.now()
    await work()
    return performance.now() - startedAt
  }
  const pid = (await client.call('role-show', { params: { name: 'placement' } })).item.here?.pid ?? 0
  const lists: number[] = []
  for (let run = 0; run < runs; run++) lists.push(await timed(list))
  const found: number[] = []
  for (let run = 0; run < runs; run++)
    found.push(await timed(async () => await ask('vm-place', { name: nameOf(run), explain: true })))
  const cpuBefore = cpuMs(pid)
  const placed: number[] = []
  for (let run = 0; run < runs; run++)
    placed.push(await timed(async () => await ask('vm-start', { names: [nameOf(run)] })))
  const placeCpuMs = (cpuMs(pid) - cpuBefore) / runs
  const names = Array.from({ length: AT_ONCE }, (_, at) => nameOf(runs + at))
  const atOnceMs = await timed(async () => await ask('vm-start', { names }))
  const all = await list()
  const running = all.filter(({ state, node }) => state === 'running' && node !== '').length
  const row = {
    guests,
    listP50Ms: quantilesOf(lists).p50Ms,
    listP99Ms: quantilesOf(lists).p99Ms,
    placeP50Ms: quantilesOf(found).p50Ms,
    placeP99Ms: quantilesOf(found).p99Ms,
    startP50Ms: quantilesOf(placed).p50Ms,
    startP99Ms: quantilesOf(placed).p99Ms,
    placeCpuMs,
    atOnceMs,
    running,
    sameAddress: all.length - new Set(all.map(({ address }) => address)).size,
    memoryMiB: unsharedBytes(pid) / MIB
  }
  const isMet =
    row.listP50Ms <= LIST_MS_MAX &&
    row.placeP50Ms <= PLACE_MS_MAX &&
    row.sameAddress === 0 &&
    running === runs + AT_ONCE
  if (!isMet) process.exitCode = 1
  console.log(
    values.json
      ? JSON.stringify(row)
      : [
          '| guests | list, p50 ms | p99 ms | find a node for one, p50 ms | p99 ms ' +
            '| start one, p50 ms | p99 ms | CPU time of placement for it, ms ' +
            `| start ${AT_ONCE} at once, ms | addresses given twice | memory of placement, MiB |`,
          '|---|---|---|---|---|---|---|---|---|---|---|',
          `| ${[
            guests,
            ...[
              row.listP50Ms,
              row.listP99Ms,
              row.placeP50Ms,
              row.placeP99Ms,
              row.startP50Ms,
              row.startP99Ms,
              placeCpuMs,
              atOnceMs,
              row.sameAddress,
              row.memoryMiB
            ].map(figure => figure.toFixed(0))
          ].join(' | ')} |`,
          `limits: ${LIST_MS_MAX} ms for a list, ${PLACE_MS_MAX} ms to find a node, no address twice; ` +
            (isMet ? 'met' : 'not met'),
          loadAverageText()
        ].join('\n')
  )
} finally {
  await site.stop()
}
