/**
 * Kills at each step of a transfer to a standby and of its promotion, with PostgreSQL under pgbench. 28 cycles kill
 * each victim at each step once. A complete standby must remain until it is promoted, a promotion from a working node
 * must lose nothing, and no balancer may give traffic to two databases.
 *
 * Uses what `Bank` uses. Call `enterOwnNetwork` first.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { draw, prng, type RandomSource } from '@hivemind/base'
import { GUEST_KINDS, type ReplacementSet, replacementSets } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { commandLineOf, processIds, sendSignal } from '@hivemind/system'
import { Bank } from '../../rig/fixtures/database/bank.ts'
import { Standby, VOLUME, type VolumeState } from '../../rig/fixtures/database/standby.ts'
import { witnessed } from '../../rig/fixtures/database/witness.ts'
import { Cleanup, until } from '../../rig/index.ts'
import { isolate } from '../../rig/steps/applications.ts'
import type { Cycle } from '../fault.ts'

const INTERVAL_SECONDS = 5
/** Half of the killed agents return before the others have given them up. */
const DOWN_MS_MAX = 12_000
const LOOK_MS = 20
const STEP_MS = 120_000

const VICTIMS = ['sender', 'receiver', 'leader', 'placement'] as const
type Victim = (typeof VICTIMS)[number]

/** A step of a transfer is known by its run of btrfs, and one of a promotion by the log. */
type Step =
  | { readonly name: string; readonly btrfs: RegExp }
  | {
      readonly name: string
      readonly isReached: (set: ReplacementSet<ResourceRow>) => boolean
      readonly isCutOff?: true
    }

const STEPS: readonly [Step, ...Step[]] = [
  { name: 'the snapshot', btrfs: /^subvolume snapshot -r / },
  { name: 'the stream', btrfs: /^receive / },
  { name: 'the commit of a copy', btrfs: /^subvolume snapshot .*\/copy\./ },
  { name: 'the order of a promotion', isReached: () => true },
  { name: 'the last transfer', isReached: ({ phase }) => phase === 'switching' },
  { name: 'the switch', isReached: ({ phase, isTentative }) => phase === 'switching' && !isTentative },
  { name: 'the promotion from a node that is cut off', isReached: () => true, isCutOff: true }
]

/** `until` looks too seldom for a step that takes a moment. */
async function awaitStep(name: string, isReached: () => boolean | Promise<boolean>): Promise<void> {
  for (const endMs = performance.now() + STEP_MS; !(await isReached()); await delay(LOOK_MS))
    if (performance.now() > endMs) throw new Error(`${name} has not begun`)
}

class Cycles {
  readonly #bank: Bank
  readonly #standby: Standby
  readonly #chance: RandomSource

  constructor(bank: Bank, chance: RandomSource) {
    this.#bank = bank
    this.#standby = new Standby(bank)
    this.#chance = chance
  }

  async run(victim: Victim, step: Step): Promise<Cycle> {
    const bank = this.#bank
    const standby = this.#standby
    await bank.avoidDatabaseNode()
    const old = await standby.caughtUp()
    let outcome = { summary: '', lossFromMs: Infinity }
    const gaps = await this.#guarded(
      async () =>
        await witnessed(bank, async () => {
          await bank.underLoad(async () => {
            outcome =
              'btrfs' in step
                ? await this.#duringTransfer(victim, old, step)
                : await this.#duringPromotion(victim, old, step)
            await bank.served()
            await until('one database', async () => bank.databaseNodes().length === 1)
          })
        })
    )
    const errors = [...gaps, ...(await bank.audit(outcome.lossFromMs))]
    if ((await standby.volume()).id !== old.id) await standby.discardKept(old)
    return { summary: outcome.summary, errors }
  }

  /**
   * The transfers must go on after a kill. Then an end is killed again, and the standby is promoted as that has left
   * it.
   */
  async #duringTransfer(victim: Victim, old: VolumeState, { name, btrfs }: Extract<Step, { btrfs: RegExp }>) {
    const bank = this.#bank
    const standby = this.#standby
    const isRunning = (pid: number): boolean => {
      const [program, ...words] = commandLineOf(pid)
      return program === 'btrfs' && btrfs.test(words.join(' ')) && words.join().includes(bank.site.directory)
    }
    const killAtStep = async (then = (): void => {}): Promise<string> => {
      const kill = await this.#aim(victim, old)
      const before = new Set(processIds())
      await awaitStep(name, () => processIds().some(pid => !before.has(pid) && isRunning(pid)))
      return await kill(then)
    }
    const killed = await killAtStep()
    const {
      standby: { receivedAt }
    } = await standby.caughtUp()
    if (victim === 'leader' || victim === 'placement')
      return { summary: `${killed}; the transfers go on`, lossFromMs: Infinity }
    await killAtStep(() => standby.limit(0))
    // The command waits for the database, whose image comes through the same port as the transfers.
    const switched = until('the switch', async () => (await standby.volume()).id !== old.id)
    await Promise.all([this.#promote(old, '--force'), switched.then(() => standby.limit(Infinity))])
    return { summary: `${killed} twice; the transfers go on, and the standby is promoted`, lossFromMs: receivedAt ?? 0 }
  }

  /** The command may fail, but the cluster must finish the promotion, or give it up and serve as before. */
  async #duringPromotion(victim: Victim, old: VolumeState, step: Exclude<Step, { btrfs: RegExp }>) {
    const bank = this.#bank
    const site = this.#bank.site
    const standby = this.#standby
    const sets = async () => replacementSets(await this.#guests())
    if (step.isCutOff) {
      isolate(site, old.node)
      await standby.awaitProblem('volume-lost')
    }
    const kill = await this.#aim(victim, old)
    const order = site.node(bank.entrance).try('volume promote', VOLUME, '--yes')
    let hasBegun = false
    await awaitStep(step.name, async () => {
      const [set] = await sets()
      hasBegun ||= set !== undefined
      return set === undefined ? hasBegun : step.isReached(set)
    })
    const killed = await kill()
    const { code, stderr } = await order
    await until('the end of the promotion', async () => (await sets()).length === 0)
    const isPromoted = (await standby.volume()).id !== old.id
    if (step.isCutOff) {
      if (!isPromoted) await this.#promote(old)
      await bank.served()
      site.network.cut([])
    }
    return {
      summary:
        `${killed}; the promotion ${isPromoted ? 'has ended' : 'was given up'}, exit code ${code}` +
        (code === 0 ? '' : ` (${/HIVE_\w+/.exec(stderr)?.[0] ?? 'no error'})`),
      lossFromMs: step.isCutOff ? (old.standby.receivedAt ?? 0) : Infinity
    }
  }

  async #promote({ id }: VolumeState, ...words: readonly string[]): Promise<void> {
    await until('the promotion', async () => {
      const isPromoted = (await this.#standby.volume()).id !== id
      return isPromoted || (await this.#bank.hivemind('volume', 'promote', VOLUME, '--yes', ...words))
    })
  }

  async #guests(): Promise<readonly ResourceRow[]> {
    return (await this.#bank.agent.call('resource-list', { query: { kind: GUEST_KINDS.guest } })).items
  }

  /** Find the processes in advance, so that the step does not pass. @returns what kills them and brings them back */
  async #aim(victim: Victim, volume: VolumeState): Promise<(then?: () => void) => Promise<string>> {
    const { agent, site } = this.#bank
    const role = victim === 'placement' ? victim : 'hypervisor'
    const shown = async (client = agent) => (await client.call('role-show', { params: { name: role } })).item
    const name = await until(
      `the node of the ${victim}`,
      async () =>
        ({
          sender: volume.node,
          receiver: volume.standby.node,
          leader: (await agent.status()).leader?.name,
          placement: (await shown()).holding[0]?.name
        })[victim]
    )
    const pid = await until(
      `the process of ${role}`,
      async () => (await shown(site.node(name).client)).here?.pid || null
    )
    const isAgentKilled = victim === 'leader' || draw(this.#chance, 3) > 0
    const downMs = draw(this.#chance, DOWN_MS_MAX)
    return async then => {
      if (victim !== 'leader') sendSignal(pid, 'SIGKILL')
      const ended = isAgentKilled && site.node(name).kill()
      then?.()
      if (!ended) return `the role on ${name}`
      await Promise.all([ended, delay(downMs)])
      await site.node(name).start()
      return `the agent of ${name} for ${Math.round(downMs / 1_000)} s`
    }
  }

  /**
   * Watch the record that says that the standby has a complete copy. Only its promotion may remove that.
   *
   * @returns the errors of the work, and that of the watch
   */
  async #guarded(work: () => Promise<readonly string[]>): Promise<readonly string[]> {
    const {
      standby: { node }
    } = await this.#standby.volume()
    const { id = '' } = (await this.#guests()).find(({ definition }) => 'follows' in definition) ?? {}
    const record = join(this.#bank.site.node(node).dataDir, 'roles/hypervisor/disks', id, 'standby.json')
    if (!existsSync(record)) throw new Error(`expected a record at ${record}`)
    let wasMissing = false
    const watch = setInterval(() => {
      wasMissing ||= !existsSync(record)
    }, LOOK_MS)
    const errors = await work().finally(() => clearInterval(watch))
    const isLost = wasMissing && (await this.#standby.volume()).id !== id
    return [...errors, ...(isLost ? ['the standby had no complete copy for a while'] : [])]
  }
}

/** @returns the number of violations */
export async function tortureStandbys(say: (line: string) => void, count: number, seed: number): Promise<number> {
  const cleanup = new Cleanup()
  let violations = 0
  try {
    const bank = await Bank.start(cleanup, { standby: `${INTERVAL_SECONDS}s`, size: '1g' }, 1)
    const cycles = new Cycles(bank, { prng: prng(seed) })
    for (let nth = seed; nth < seed + count; nth++) {
      const [victim = VICTIMS[0], step = STEPS[0]] = [VICTIMS[nth % VICTIMS.length], STEPS[nth % STEPS.length]]
      const { summary, errors } = await cycles.run(victim, step)
      const lines = errors.slice(0, 5).map(error => `  VIOLATION: ${error}`)
      say([`the ${victim} is killed at ${step.name}: ${summary}`, ...lines].join('\n'))
      violations += errors.length
    }
    say(`standbys, seed ${seed}: ${violations} violations`)
    return violations
  } finally {
    cleanup.run()
  }
}
