/**
 * Runs a queue of tasks on many targets while the leader, a target, or both are killed again and again.
 *
 * Starts agents in a temporary directory.
 */
import { mkdirSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { draw, prng, type RandomSource } from '@hivemind/base'
import {
  addTasks,
  attemptsOf,
  enableRecordingRole,
  linesOf,
  numberedLines,
  taskErrors
} from '../rig/fixtures/roles/recording-role.ts'
import { type Node, Site, until } from '../rig/index.ts'

export interface TaskOptions {
  readonly tasks: number
  /** Members that run each task; three of them are voters. */
  readonly targets: number
  readonly seed: number
}

const VOTERS = 3
/** Approximate number of kills, spread over the tasks. */
const KILLS = 100
/** Duration of each task: long enough to be killed meanwhile. */
const WORK_MS = 30
/** Longest time that a killed agent stays down. */
const AWAY_MS = 3_000
/** All tasks must be done this long after the last kill. */
const END_MS = 600_000

type Say = (line: string) => void

/** @returns the number of violations */
export async function tortureTasks(say: Say, { tasks, targets, seed }: TaskOptions): Promise<number> {
  const site = new Site()
  try {
    const room = site.path('room')
    mkdirSync(room)
    await cluster(say, site, targets)
    await enableRecordingRole(site, 'a', room, WORK_MS)
    const lines = numberedLines(tasks)
    const beganAt = performance.now()
    const wanting = addTasks(() => livingVoters(site).map(({ client }) => client), lines)
    const kills = await killRepeatedly(say, site, room, lines, { prng: prng(seed) })
    await wanting
    const agents = [...site.nodes.values()]
    await until(
      'all members to run all tasks',
      async () => agents.every(({ name }) => linesOf(room, name).length >= lines.length),
      END_MS
    )
    const through = site.a
    await until(
      'all tasks to be done',
      async () => {
        const last = `T-${lines.at(-1) ?? ''}`
        return (await through.client.call('task-show', { params: { id: last } })).item.state !== 'open'
      },
      END_MS
    )
    const seconds = (performance.now() - beganAt) / 1_000
    const wrong = [...(await taskErrors(agents, through, room, lines)), ...(await stateErrors(agents))]
    for (const sentence of wrong) say(`  broken: ${sentence}`)
    const attempts = agents.reduce((sum, { name }) => sum + attemptsOf(room, name).length, 0)
    say(
      `${tasks} tasks x ${targets} targets, seed ${seed}: ${kills} kills in ${seconds.toFixed(0)} s, ${attempts} attempts, ${attempts - tasks * targets} of them repeated after an interruption, ${wrong.length} violations`
    )
    return wrong.length
  } finally {
    await site.stop()
  }
}

/** Start three voters, and other members up to the wanted number. */
async function cluster(say: Say, site: Site, targets: number): Promise<void> {
  await site.voters(Math.min(VOTERS, targets))
  for (let at = VOTERS; at < targets; at++) await site.join(`m${at + 1}`, 'a')
  say(`${site.nodes.size} agents`)
}

/** Without a token, only a voter may add a task. */
const livingVoters = (site: Site): readonly Node[] =>
  [...site.nodes.values()].slice(0, VOTERS).filter(({ pid }) => pid !== 0)

/** Kill agents at regular intervals until the queue is empty. @returns the number of kills */
async function killRepeatedly(
  say: Say,
  site: Site,
  room: string,
  lines: readonly string[],
  chance: RandomSource
): Promise<number> {
  const every = Math.max(2, Math.floor(lines.length / KILLS))
  const furthest = (): number => Math.max(...[...site.nodes.keys()].map(name => linesOf(room, name).length))
  let kills = 0
  for (let nth = 0, next = every; next < lines.length; nth++, next = furthest() + every) {
    await until(`${next} of ${lines.length} tasks`, async () => furthest() >= next, END_MS)
    const victims = await victimsOf(site, nth, chance)
    await Promise.all(victims.map(({ name }) => site.node(name).kill()))
    await pause(draw(chance, AWAY_MS))
    await Promise.all(victims.map(({ name }) => site.node(name).start()))
    kills += victims.length
    say(`after ${next} tasks: killed ${victims.map(({ name }) => name).join(' and ')}`)
  }
  return kills
}

/** In turn: the leader, another target, both. */
async function victimsOf(site: Site, nth: number, chance: RandomSource): Promise<readonly Node[]> {
  const leader = await site.leader()
  const others = [...site.nodes.values()].filter(agent => agent !== leader)
  const target = others[draw(chance, others.length)] ?? leader
  return [[leader], [target], [leader, target]][nth % 3] ?? []
}

/** Check that all members end with the same applied state. */
async function stateErrors(agents: readonly Node[]): Promise<readonly string[]> {
  const same = until('all members to apply the same entries', async () => {
    const seen = await Promise.all(agents.map(({ client }) => client.status({ deadlineMs: 5_000 })))
    return seen.every(
      ({ appliedIndex, stateHash }) => appliedIndex === seen[0]?.appliedIndex && stateHash === seen[0]?.stateHash
    )
  })
  return await same.then(
    () => [],
    (error: unknown) => [String(error)]
  )
}
