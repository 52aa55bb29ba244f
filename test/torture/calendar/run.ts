/**
 * The calendar: the clocks of a whole site pass 14 months in steps, and after each step every subject must be content
 * (test/torture/README.md). Start reading at `dates.ts`, and then in `subjects`.
 *
 * Creates namespaces and disk images as root, and a folder that stays after a failure. Call `enterOwnNetwork` first.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '@hivemind/api'
import { buildClock } from '../../rig/hosts/machine/machine.ts'
import { Cleanup, unavailable, until } from '../../rig/index.ts'
import { timeOf } from '../mixed/history.ts'
import { Journal } from '../mixed/journal.ts'
import { RECOVERY_MS } from '../mixed/laws.ts'
import { mixedUnavailable } from '../mixed/run.ts'
import { enableContainers, formCluster, machineSite } from '../mixed/site.ts'
import { NODES } from '../mixed/steps.ts'
import { APP, commandOf, containerOf, ROUTE } from '../mixed/workload.ts'
import { reportGrowth } from '../soak/run.ts'
import type { Reading } from '../soak/samples.ts'
import { type Calendar, type Disturbance, drawCalendar, firstWeeksOf, minuteOf, type Stop } from './dates.ts'
import { HISTORIES, sampleOf } from './growth.ts'
import { expectAsleep } from './rest.ts'
import { Backups } from './subjects/backups.ts'
import { Certificates, MOVED_HOST } from './subjects/certificates.ts'
import { Jobs } from './subjects/jobs.ts'
import { Person } from './subjects/person.ts'
import { Pool } from './subjects/pool.ts'
import { Previews } from './subjects/previews.ts'
import { Tokens } from './subjects/tokens.ts'
import { Usage } from './subjects/usage.ts'
import { apply, POOL_HOSTS, type Subject, type, World } from './world.ts'

type Say = (line: string) => void

const LOOK_MS = 1_000
const SLEEPERS = ['certificates', 'hivemind-deployer']

export const calendarUnavailable = (): string | false =>
  mixedUnavailable() || unavailable('cc', 'faketime', 'openssl', 'pebble')

async function complaintsOf(subject: Subject): Promise<readonly string[]> {
  const texts = new Set<string>()
  try {
    for await (const text of subject.complaints()) texts.add(text)
  } catch (error) {
    texts.add(`${subject.constructor.name}: ${error}`)
  }
  return [...texts]
}

class CalendarRun {
  readonly violations: string[] = []
  readonly #say: Say
  readonly #world: World
  readonly #person: Person
  readonly #pool: Pool
  readonly #jobs: Jobs
  readonly #certificates: Certificates
  readonly #usage: Usage
  readonly #tokens: Tokens
  readonly #backups: Backups
  /** A subject leaves after its first violation, which each later stop would only repeat. */
  readonly #subjects: Set<Subject>

  constructor(say: Say, world: World) {
    this.#say = say
    this.#world = world
    this.#person = new Person(world)
    this.#pool = new Pool(world)
    this.#jobs = new Jobs(world)
    this.#certificates = new Certificates(world, this.#person)
    this.#usage = new Usage(world, this.#pool)
    this.#tokens = new Tokens(world, this.#person)
    this.#backups = new Backups(world)
    this.#subjects = new Set([
      this.#person,
      this.#pool,
      this.#jobs,
      this.#certificates,
      this.#usage,
      this.#tokens,
      this.#backups,
      new Previews(world)
    ])
  }

  async follow(): Promise<void> {
    await this.#setUp()
    const samples: Array<readonly Reading[]> = []
    for (const stop of this.#world.calendar.stops) {
      await this.#visit(stop)
      samples.push(await until('a sample', async () => await sampleOf(this.#world.site)))
      this.#world.site.write('samples.json', JSON.stringify(samples))
      if (stop.rests) await this.#rest()
      if (stop.disturbance !== undefined) await this.#disturb(stop.disturbance)
    }
    await this.#forEachSubject(subject => subject.finish?.())
    const leaks = reportGrowth(line => this.#tell(line), samples, HISTORIES)
    if (leaks > 0) this.#violate(`${leaks} quantities keep growing`)
  }

  async #setUp(): Promise<void> {
    const { site } = this.#world
    await formCluster(site)
    const deploy = async (): Promise<void> => {
      // The imported certificate is there before its route, as when a site moves in.
      await Promise.all([
        enableContainers(site, '--on', NODES.join()),
        type(this.#world, `role enable nginx --on ${NODES.join()}`),
        this.#certificates.setUp()
      ])
      const route = { route: [ROUTE, MOVED_HOST], port: 8_000, test: 'GET /cgi-bin/orders' }
      const db = { ...containerOf(commandOf('db')), volumes: ['data:/data'], 'x-hivemind': route }
      const volumes = { data: { 'x-hivemind': { size: '64M', backup: 'hourly' } } }
      await apply(this.#world, APP, { services: { db, ...this.#jobs.services }, volumes })
    }
    await Promise.all([
      deploy(),
      this.#usage.setUp().then(() => this.#pool.setUp()),
      ...[this.#backups, this.#person, this.#jobs, this.#tokens].map(subject => subject.setUp())
    ])
  }

  async #visit(stop: Stop): Promise<void> {
    this.#announce(minuteOf(stop.atMs))
    if (stop.atMs > this.#world.now) await this.#step(stop.atMs)
    await this.#settle()
    await this.#forEachSubject(subject => subject.use?.(stop))
    await this.#settle()
  }

  async #step(toMs: number): Promise<void> {
    this.#world.moveTo(toMs)
    await until('the agents to follow the clock', async () => {
      const all = await Promise.all(this.#clients.map(client => client.status()))
      return all.every(
        ({ agent: { clockStep: step } }) => !step || (step.used && Date.parse(step.at) + step.byMs >= toMs - LOOK_MS)
      )
    })
  }

  /** Only subjects that complain are asked again, until in the end all of them are content at once. */
  async #settle(): Promise<void> {
    const endMs = performance.now() + RECOVERY_MS
    let noted = ''
    for (let asked = [...this.#subjects]; ;) {
      await this.#person.answerAlerts()
      const answers = await Promise.all(asked.map(async subject => ({ subject, texts: await complaintsOf(subject) })))
      const open = answers.filter(({ texts }) => texts.length > 0)
      if (open.length === 0 && asked.length === this.#subjects.size) return
      if (open.length > 0 && performance.now() > endMs) {
        for (const { subject, texts } of open) this.#violate(texts.join('; '), subject)
        return
      }
      const state = open.flatMap(({ texts }) => texts).join('\n')
      if (state !== noted && state !== '') this.#world.journal.note(`not settled: ${state}`)
      noted = state
      asked = open.length === 0 ? [...this.#subjects] : open.map(({ subject }) => subject)
      if (open.length > 0) await delay(LOOK_MS)
    }
  }

  /** With the machines of the pool, to which a role may move too. */
  get #clients(): readonly Client[] {
    return [...NODES, ...this.#pool.hosts].map(host => this.#world.site.node(host).client)
  }

  async #rest(): Promise<void> {
    this.#announce('  idle roles fall asleep')
    for (const name of SLEEPERS)
      await expectAsleep(name, this.#clients).catch(({ message }: Error) => this.#violate(message))
    await this.#settle()
  }

  async #disturb({ name, node }: Disturbance): Promise<void> {
    const { site } = this.#world
    const machine = site.node(node)
    this.#announce(name === 'transfer' ? '  the leader changes' : `  ${name} ${node}`)
    if (name === 'transfer') await machine.run('cp transfer')
    else if (name === 'restart') {
      await machine.run('agent stop')
      machine.startAgent()
    } else {
      await machine.cutPower()
      await machine.boot()
    }
    await this.#settle()
  }

  async #forEachSubject(act: (subject: Subject) => Promise<void> | undefined): Promise<void> {
    await Promise.all(
      [...this.#subjects].map(subject => act(subject)?.catch(({ message }: Error) => this.#violate(message, subject)))
    )
  }

  #violate(text: string, subject?: Subject): void {
    const line = `VIOLATION on ${minuteOf(this.#world.now)}: ${text}`
    if (subject !== undefined) this.#subjects.delete(subject)
    this.violations.push(line)
    this.#tell(line)
  }

  #tell(line: string): void {
    this.#world.journal.note(line)
    this.#say(line)
  }

  #announce(text: string): void {
    this.#world.journal.note(`STEP ${text}`)
    this.#say(`${timeOf(Date.now())} ${text}`)
  }
}

/**
 * @param seed - `short` for only the first weeks
 * @returns a line for each violation, and one if the run could not go on
 */
export async function tortureCalendar(say: Say, seed: number | 'short'): Promise<readonly string[]> {
  const lacking = calendarUnavailable()
  if (lacking !== false) throw new Error(`the calendar ${lacking}`)
  const year = new Date().getUTCFullYear()
  const calendar: Calendar = seed === 'short' ? firstWeeksOf(drawCalendar(1, year)) : drawCalendar(seed, year)
  const title = `calendar, ${seed === 'short' ? 'the first weeks' : `seed ${seed}`}`
  const folder = mkdtempSync(join(tmpdir(), 'hm-calendar-'))
  say(`${timeOf(Date.now())} ${title}, in ${folder}`)
  buildClock(folder)
  const cleanup = new Cleanup()
  const journal = new Journal(join(folder, 'timeline.txt'))
  const failures: string[] = []
  try {
    const site = machineSite({ cleanup, directory: folder, each: () => ({ clock: world.clock }) }, POOL_HOSTS)
    const world: World = new World(site, calendar, journal)
    const run = new CalendarRun(say, world)
    await run.follow().finally(() => failures.push(...run.violations))
  } catch (error) {
    failures.push(`ABORTED: ${error instanceof Error ? error.stack : error}`)
  } finally {
    cleanup.run()
  }
  const result = [`${title}: ${calendar.stops.length} stops, ${failures.length} failures`, ...failures].join('\n')
  journal.note(result)
  say(`${timeOf(Date.now())} ${result}`)
  if (failures.length === 0) rmSync(folder, { recursive: true, force: true })
  else say(`${folder} has the timeline and the logs of the agents.`)
  return failures
}
