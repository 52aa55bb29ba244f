/**
 * The mixed run: commands and faults on three real nodes, whose history must obey seven laws
 * (test/torture/README.md). Start reading at `laws.ts`.
 *
 * Creates namespaces and disk images as root, and a folder that stays after a failure. Call `enterOwnNetwork` first.
 */
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { imagesUnavailable } from '../../rig/hosts/disk-image.ts'
import { buildClock } from '../../rig/hosts/machine/machine.ts'
import { Cleanup, unavailable } from '../../rig/index.ts'
import { appsUnavailable } from '../../rig/steps/applications.ts'
import { Clients } from './clients.ts'
import { Faults } from './faults.ts'
import { timeOf } from './history.ts'
import { Journal } from './journal.ts'
import { type Violation, violationsOf } from './laws.ts'
import { FIRST_VERSION, Operator } from './operator.ts'
import { settle } from './recovery.ts'
import { formCluster, type MachineSite, machineSite, startWorkload } from './site.ts'
import { drawRounds, type FaultName, type Step } from './steps.ts'
import { shutOutStrangers } from './strangers.ts'

export type Plan =
  | { readonly seed: number; readonly minutes: number; readonly faults: readonly FaultName[] }
  | { readonly steps: readonly Step[] }

type Say = (line: string) => void

/** How much of the timeline before a violation is printed. */
const CONTEXT_MS = 180_000

export const mixedUnavailable = (): string | false =>
  appsUnavailable() || imagesUnavailable('ext4') || unavailable('restic', 'btrfs', 'sshd', 'ssh', 'wg', 'knotd')

function* stepsOf(plan: Plan): Iterable<Step> {
  if ('steps' in plan) return yield* plan.steps
  const endMs = performance.now() + plan.minutes * 60_000
  for (const round of drawRounds(plan.seed, plan.faults)) {
    if (performance.now() >= endMs) return
    yield* round
  }
}

const setsClocks = (plan: Plan): boolean =>
  ('steps' in plan ? plan.steps.map(step => step.type === 'fault' && step.name) : plan.faults).some(
    name => name === 'ahead' || name === 'behind'
  )

class MixedRun {
  readonly violations = new Map<string, Violation>()
  readonly taken: string[] = []
  readonly #say: Say
  readonly #journal: Journal
  readonly #site: MachineSite
  readonly #clients: Clients
  readonly #faults: Faults
  readonly #operator: Operator
  /** The last command. There is one operator, so the next command waits for it. */
  #command: Promise<unknown> = Promise.resolve()
  #printedMs = 0

  constructor(say: Say, site: MachineSite) {
    this.#say = say
    this.#journal = new Journal(site.path('timeline.txt'))
    this.#site = site
    this.#clients = new Clients(site, this.#journal)
    this.#faults = new Faults(this.#site, this.#clients, this.#journal)
    this.#operator = new Operator(this.#site, this.#clients, this.#faults, this.#journal)
    site.cleanup.add(() => {
      this.#journal.close()
      site.write('history.json', JSON.stringify(this.#journal.history))
    })
  }

  async follow(steps: Iterable<Step>): Promise<void> {
    await formCluster(this.#site)
    await startWorkload(this.#site, FIRST_VERSION)
    await this.#clients.start()
    await this.#take({ type: 'settle', text: '' })
    for (const step of steps) {
      // All that follows a failed recovery or a loss would only repeat it.
      if ([...this.violations.values()].some(({ law }) => law === 2 || law === 4)) break
      this.taken.push(step.text)
      appendFileSync(this.#site.path('steps.txt'), `${step.text}\n`)
      this.#say(`${timeOf(Date.now())} ${step.text}`)
      this.#journal.note(`STEP ${step.text} (load ${loadavg()[0]})`)
      await this.#take(step)
    }
    await this.#command
  }

  /** Print the new violations, after what led to them. */
  check(): void {
    for (const violation of violationsOf(this.#journal.history).toSorted((one, other) => one.atMs - other.atMs)) {
      const { law, atMs, text } = violation
      const line = `VIOLATION of ${law === 'calm' ? 'the calm' : `law ${law}`} at ${timeOf(atMs)}: ${text}`
      if (this.violations.has(line)) continue
      this.violations.set(line, violation)
      const timeline = this.#journal.timelineSince(Math.max(this.#printedMs, atMs - CONTEXT_MS))
      if (timeline !== '') this.#say(timeline.replace(/^/gm, '    '))
      this.#printedMs = Date.now()
      this.#say(line)
    }
  }

  async #take(step: Step): Promise<unknown> {
    switch (step.type) {
      case 'command':
        this.#command = this.#command.then(async () => await this.#operator.perform(step.name, step.operand))
        this.#command.catch(() => {}) // The next step that waits for it throws.
        return step.isDetached || (await this.#command)
      case 'fault':
        return await this.#faults.begin(`${step.name} ${step.node}`, step.name, await this.#operator.resolve(step.node))
      case 'heal':
        return await this.#faults.end(`${step.name} ${step.node}`)
      case 'wait':
        return await delay(step.seconds * 1_000)
      case 'notices':
        return await this.#operator.enableNotices()
      case 'close':
        return await shutOutStrangers(this.#site, this.#clients, this.#journal)
      case 'settle':
        await this.#faults.endAll()
        await this.#command
        await settle(this.#operator, this.#clients, this.#journal)
        return this.check()
    }
  }
}

/**
 * @param program - `hivemind` of another release
 * @returns a line for each violation, and one if the run could not go on
 */
export async function tortureMixed(say: Say, plan: Plan, program?: string): Promise<readonly string[]> {
  const lacking = mixedUnavailable() || (setsClocks(plan) && unavailable('cc'))
  if (lacking !== false) throw new Error(`the mixed run ${lacking}`)
  const title = `mixed run, ${'seed' in plan ? `seed ${plan.seed}` : 'fixed steps'}`
  const folder = mkdtempSync(join(tmpdir(), 'hm-mixed-'))
  say(`${timeOf(Date.now())} ${title}, in ${folder}`)
  if (setsClocks(plan)) buildClock(folder)
  const cleanup = new Cleanup()
  const failures: string[] = []
  // The report is the last step of the cleanup, so that an interrupted run has one too.
  let run: MixedRun | undefined
  cleanup.add(() => {
    failures.unshift(...(run?.violations.keys() ?? []))
    say([`${title}: ${run?.taken.length ?? 0} steps, ${failures.length} failures`, ...failures].join('\n'))
    if (failures.length === 0) return rmSync(folder, { recursive: true, force: true })
    say(['The steps were:', ...(run?.taken ?? [])].join('\n  '))
    say(`${folder} has the timeline and the logs of the agents. To take the steps again:`)
    say(`  npm run torture -- --mixed --steps ${join(folder, 'steps.txt')}`)
  })
  try {
    run = new MixedRun(say, machineSite({ cleanup, directory: folder, each: () => ({ hivemind: program }) }))
    cleanup.add(() => run?.check())
    await run.follow(stepsOf(plan))
  } catch (error) {
    failures.push(`ABORTED, which breaks no law: ${error instanceof Error ? error.stack : error}`)
  } finally {
    cleanup.run()
  }
  return failures
}
