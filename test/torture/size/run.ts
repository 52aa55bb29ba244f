/**
 * Takes a cluster of many real agents through its joins, an upgrade, the death of its leader and a partition, while a
 * client writes.
 *
 * Builds the earlier release from the history (needs npm), and uses what `site.ts` uses.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { ROOT } from '../../../packaging/assemble.ts'
import { convergedLogs, type Row, readLog } from '../../rig/clients/logs.ts'
import { appendNumbers, type Ledger, logErrors, newLedger } from '../../rig/clients/writers.ts'
import { cutsBetween } from '../../rig/hosts/network.ts'
import { networkUnavailable, type Site, until } from '../../rig/index.ts'
import type { Release } from '../../rig/installations.ts'
import { oldRelease } from '../../rig/old-release.ts'
import {
  awaitHealth,
  awaitService,
  fewAtOnce,
  join,
  largeSite,
  memoryMiB,
  namesOf,
  programsOf,
  register,
  runInside,
  settle,
  startAgent,
  startVoters,
  upgrade,
  VOTERS
} from './site.ts'

/** Each side of the partition needs a member, and all nodes share a network of 254 addresses. */
export const AGENTS = { min: VOTERS + 2, max: 250 }
/** Every node applies every entry, so frequent writes would take the cores of the one machine. */
const WRITE_EVERY_MS = 1_000
const WRITE_DEADLINE_MS = 60_000

type Say = (line: string) => void

/** @param commit - the release with which the cluster begins, if not this one. @returns the number of violations */
export async function tortureSize(say: Say, size: number, commit?: string): Promise<number> {
  const lacking = networkUnavailable()
  if (lacking !== false) throw new Error(`many agents cannot run here: that ${lacking}`)
  const old = commit === undefined ? undefined : oldRelease(commit)
  if (old === null) throw new Error(`the history does not contain ${commit}; fetch all of it (git fetch --unshallow)`)
  const names = namesOf(size)
  const site = largeSite(names)
  try {
    const stages = new Stages(say, site, names)
    say(`${size} agents in ${site.directory}`)
    await programsOf(site).assemble('new', ROOT)
    if (old === undefined) {
      await stages.join(size, 'new')
    } else {
      await programsOf(site).assemble('old', old.root)
      await stages.join(Math.floor(0.9 * size), 'old')
      await stages.upgrade()
      await stages.join(size, 'new')
    }
    await stages.killLeader()
    await stages.partition()
    return await stages.check()
  } finally {
    await site.stop()
  }
}

class Stages {
  readonly #say: Say
  readonly #site: Site
  readonly #names: readonly string[]
  readonly #ledger: Ledger = newLedger()
  #writes = 0
  #seenIndex = 0

  constructor(say: Say, site: Site, names: readonly string[]) {
    this.#say = say
    this.#site = site
    this.#names = names
  }

  /** @param size - of the cluster afterwards */
  async join(size: number, release: Release): Promise<void> {
    const site = this.#site
    if (site.nodes.size === 0) await startVoters(site, release)
    await this.#underWrites(`nodes of the ${release} release join, up to ${size}`, 'n1', async () => {
      await join(site, this.#names.slice(site.nodes.size, size), release)
      await settle(site)
    })
  }

  async upgrade(): Promise<void> {
    const site = this.#site
    const members = this.#names.slice(VOTERS, site.nodes.size)
    const [member = ''] = members
    await this.#underWrites(`${members.length} members are upgraded`, 'n1', async () => {
      await fewAtOnce(members, async name => await upgrade(site, name))
      await settle(site)
    })
    await this.#underWrites('the voters are upgraded', member, async () => {
      for (let left = VOTERS; left > 0; left--) {
        await upgrade(
          site,
          await until<string>(
            'the next voter',
            async () => JSON.parse(await runInside(site, member, 'upgrade status -o json')).item.next?.name
          )
        )
        await settle(site)
      }
    })
    await this.#underWrites('the upgrade is finished', member, async () => {
      this.#say((await runInside(site, 'n1', 'upgrade finish')).trim().split('\n').at(-1) ?? '')
      await settle(site)
    })
  }

  async killLeader(): Promise<void> {
    const site = this.#site
    const [{ name }, member = ''] = [await site.leader(), this.#names.at(-1)]
    await site.node(name).kill()
    await this.#underWrites(`the leader ${name} is killed`, member, async () => await settle(site, [name]))
    await this.#underWrites(`${name} returns`, member, async () => {
      await startAgent(site, name)
      await settle(site)
    })
  }

  /** The leader and a third of the members are cut off. They must commit nothing, and their roles must go on. */
  async partition(): Promise<void> {
    const site = this.#site
    const names = this.#names
    const [leader, member = ''] = [await site.leader(), names.at(-1)]
    const away = [leader.name, ...names.slice(VOTERS, VOTERS + Math.ceil((names.length - VOTERS) / 3))]
    const others = names.filter(name => !away.includes(name))
    site.network.cut(cutsBetween(away, others))
    await this.#underWrites(`${away.length} nodes are cut off, with the leader`, member, async () => {
      await settle(site, away)
    })
    await Promise.all(
      away.map(async name => {
        if (await this.#write(name, 2_000)) throw new Error(`${name} has acknowledged a write without a quorum`)
        await register(site, name, 'late')
      })
    )
    site.network.cut([])
    await this.#underWrites('the partition heals', member, async () => {
      await settle(site)
      await awaitService(site, 'late', away)
    })
  }

  /** @returns the number of violations */
  async check(): Promise<number> {
    const site = this.#site
    const names = this.#names
    await awaitService(site, 'web', names)
    const warnings = await awaitHealth(site)
    this.#say(
      `the largest voter has ${memoryMiB(site, names.slice(0, VOTERS))} MiB, and the largest member ` +
        `${memoryMiB(site, names.slice(VOTERS))} MiB; remaining warnings: ${warnings.join(', ') || 'none'}`
    )
    // All exports at once would starve the voters, which share the machine's cores.
    let last: Promise<readonly Row[]> = Promise.resolve([])
    const logs = await convergedLogs(
      names.map(name => site.node(name)),
      agent => {
        last = last.then(async () => await until(`the log of ${agent.name}`, async () => await readLog(agent)))
        return last
      }
    )
    // The log of a member may begin with a snapshot, but the hash of its last entry covers all earlier ones.
    const differing = names.filter((_, at) => logs[at]?.at(-1)?.hash !== logs[0]?.at(-1)?.hash)
    const errors = [...logErrors(this.#ledger, logs[0] ?? []), ...differing.map(name => `${name} has another log`)]
    for (const error of errors) this.#say(`  VIOLATION: ${error}`)
    this.#say(`${names.length} agents, ${this.#ledger.acknowledged.size} writes: ${errors.length} violations`)
    return errors.length
  }

  /** Do some work while a client writes through a node, and print what the client and the log have seen. */
  async #underWrites(title: string, through: string, work: () => Promise<void>): Promise<void> {
    const agent = this.#site.node(through)
    const startMs = performance.now()
    let isDone = false
    let slowestMs = 0
    const keepWriting = async (): Promise<void> => {
      for (; !isDone; await pause(WRITE_EVERY_MS)) {
        const sentMs = performance.now()
        if (!(await this.#write(through, WRITE_DEADLINE_MS))) throw new Error(`a write has failed while ${title}`)
        slowestMs = Math.max(slowestMs, performance.now() - sentMs)
      }
    }
    const working = work()
      .then(() => (performance.now() - startMs) / 1_000)
      .finally(() => {
        isDone = true
      })
    const [seconds] = await Promise.all([working, keepWriting()])
    const rows = (await readLog(agent)).filter(({ index }) => index > this.#seenIndex)
    this.#seenIndex = rows.at(-1)?.index ?? this.#seenIndex
    this.#say(
      `${title}: ${seconds.toFixed(1)} s; the slowest write took ${slowestMs.toFixed(0)} ms; ` +
        `nodes declared failed: ${rows.filter(({ type }) => type.endsWith('member-failed')).length}`
    )
  }

  /** @returns whether it was acknowledged */
  async #write(through: string, deadlineMs: number): Promise<boolean> {
    const { client } = this.#site.node(through)
    const first = ++this.#writes
    await appendNumbers([client], this.#ledger, { first, count: 1, inFlight: 1, deadlineMs, whileDegraded: 'wait' })
    return this.#ledger.acknowledged.has(first)
  }
}
