/**
 * A job of every minute, beside an application under load, while processes and nodes are killed around its times. Each
 * run writes its start and end into a file outside the cluster, which is compared with the cluster's history.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { draw, type RandomSource } from '@hivemind/base'
import { DEPLOYER, isOpenRun, type RunStatus } from '@hivemind/contracts'
import { sendSignal } from '@hivemind/system'
import { hostNameOf } from '../../../packages/roles/hypervisor/src/hypervisor/networks/resolver/records.ts'
import { Load } from '../../rig/clients/load.ts'
import { type Shop, WEB } from '../../rig/fixtures/shop.ts'
import { expectOk, type Site, until } from '../../rig/index.ts'
import { applyFile, balancersOf, bringBack, HOSTS, jobRuns, loseNode } from '../../rig/steps/applications.ts'
import type { Cycle } from '../fault.ts'

const APP = 'clock'
const JOB = 'tick'
const MINUTE_MS = 60_000
const DOWN_MS = 15_000
/** A run gets its record, its guest and its start within this time around the full minute. */
const WINDOW_MS = { before: 300, length: 1_500 }

async function cutPower(site: Site, node: string): Promise<string> {
  await loseNode(site, node)
  await pause(DOWN_MS)
  await bringBack(site, node)
  return node
}

async function killAgents(site: Site, nodes: readonly string[], downMs: number): Promise<string> {
  for (const node of nodes) await site.node(node).kill()
  await pause(downMs)
  await Promise.all(nodes.map(async node => await site.node(node).start()))
  return nodes.join(', ')
}

/** Each returns the nodes that it has hit. */
const KILLS: ReadonlyArray<readonly [victim: string, kill: (site: Site) => Promise<string>]> = [
  ['the leader', async site => await killAgents(site, [(await site.leader()).name], DOWN_MS)],
  [
    'the deployer',
    async site => {
      const { name, client } = await site.holder(DEPLOYER)
      sendSignal(
        await until(
          'its process',
          async () => (await client.call('role-show', { params: { name: DEPLOYER } })).item.here?.pid || null
        ),
        'SIGKILL'
      )
      return name
    }
  ],
  ['the node of the deployer', async site => await cutPower(site, (await site.holder(DEPLOYER)).name)],
  [
    'the node of the job',
    async site => {
      const { node } = await until('a run', async () =>
        (await jobRuns(site, APP, JOB)).find(run => isOpenRun(run) && run.guest !== undefined)
      )
      return await cutPower(site, node)
    }
  ],
  ['the quorum for two minutes', async site => await killAgents(site, HOSTS.slice(1), 2 * MINUTE_MS + 5_000)]
]

function writeClock(shop: Shop, witness: string): string {
  const file = join(dirname(shop.file), 'clock.yaml')
  mkdirSync(witness)
  writeFileSync(join(witness, 'events'), '')
  writeFileSync(
    file,
    `name: ${APP}
services:
  ${JOB}:
    build: image
    command: [sh, -c, "echo start $$HOSTNAME >> /witness/events; sleep 8; echo end $$HOSTNAME >> /witness/events"]
    storage_opt: { size: 64M }
    volumes: ["${witness}:/witness"]
    x-hivemind: { schedule: "* * * * *" }
`
  )
  return file
}

/** @param runs - in their order. @param events - the lines of the witness */
function violationsOf(runs: readonly RunStatus[], events: readonly string[]): string[] {
  const hosts = runs.map(({ replica }) => hostNameOf(replica, { runtime: {} }))
  const strangers = events.filter(line => !hosts.some(host => line.endsWith(host))).map(line => `unrecorded: ${line}`)
  return [
    ...strangers,
    ...runs.flatMap(({ run, at, state, note }, nth) => {
      const start = `start ${hosts[nth]}`
      const end = `end ${hosts[nth]}`
      const starts = events.filter(line => line === start).length
      const minutes = (Date.parse(at) - Date.parse(runs[nth - 1]?.at ?? '')) / MINUTE_MS
      return Object.entries({
        [`has started ${starts} times`]: starts > (state === 'missed' ? 0 : 1),
        'has not done its work': state === 'succeeded' && !events.includes(end),
        'overlaps another one': events.includes(end) && events.indexOf(end) !== events.indexOf(start) + 1,
        [`is ${minutes} minutes after the one before`]:
          nth > 0 && minutes !== Number(/(\d+) times/.exec(note)?.[1] ?? 1)
      }).flatMap(([error, isSo]) => (isSo ? [`run ${run} (${state}) ${error}`] : []))
    })
  ]
}

async function unreported(site: Site, { run, state }: RunStatus): Promise<string[]> {
  const isReported = async (): Promise<boolean> =>
    state === 'succeeded' || (await site.try('problems --json')).stdout.includes(`job-${state}`)
  return await until('the problem', isReported, MINUTE_MS).then(
    () => [],
    () => [`run ${run} is no problem`]
  )
}

export async function* killDuringJobs(
  site: Site,
  shop: Shop,
  kills: number,
  chance: RandomSource
): AsyncGenerator<Cycle> {
  const witness = site.path('witness')
  expectOk(await applyFile(site, shop.write('beside-jobs'), ['--yes']))
  expectOk(await applyFile(site, writeClock(shop, witness), ['--yes']))
  const history: RunStatus[] = []
  const load = new Load(balancersOf(site), WEB)
  try {
    for (const [victim, kill] of Array.from({ length: kills }, () => KILLS)
      .flat()
      .slice(0, kills)) {
      const dueAt = MINUTE_MS * Math.ceil((Date.now() + WINDOW_MS.before) / MINUTE_MS)
      await pause(dueAt - WINDOW_MS.before + draw(chance, WINDOW_MS.length) - Date.now())
      const nodes = await kill(site)
      const { runs, events } = await until('the result of the last minute', async () => {
        const events = readFileSync(join(witness, 'events'), 'utf8').split('\n').filter(Boolean)
        const runs = await jobRuns(site, APP, JOB)
        const isCurrent = Date.parse(runs[0]?.at ?? '') >= Math.max(dueAt, Date.now() - MINUTE_MS)
        const isQuiet = readFileSync(join(witness, 'events'), 'utf8').split('\n').length === events.length + 1
        return isCurrent && isQuiet && !runs.some(isOpenRun) && { runs, events }
      })
      const added = runs.filter(({ run }) => run > history.length).toReversed()
      history.push(...added)
      const results = added.map(({ run, state, note }) => `run ${run} ${state}${note && ` (${note})`}`)
      const silent = await Promise.all(added.map(async run => await unreported(site, run)))
      yield {
        summary: `killed ${victim} (${nodes}): ${results.join(', ')}`,
        errors: [...violationsOf(history, events), ...silent.flat()]
      }
    }
  } finally {
    await load.stop()
  }
}
