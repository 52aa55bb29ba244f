/**
 * The faults of `npm run torture`, built from those of test/faults.
 *
 * Uses agents, mounts and network namespaces.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { draw, type RandomSource } from '@hivemind/base'
import { newLedger } from '../rig/clients/writers.ts'
import { type FileSystem, imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { cutsOf } from '../rig/hosts/network.ts'
import { type Cleanup, type Node, networkUnavailable, until } from '../rig/index.ts'
import { address } from './address.ts'
import { SyncFailures, tracingUnavailable } from './core/failing-sync.ts'
import { fillDisk, isFull, smallDiskCluster } from './core/full-disk.ts'
import { partition, partitionCluster } from './core/partitions.ts'
import { clusterErrors, cutPower, powerCluster } from './core/power-cut.ts'
import { stopLeader, threeVoters } from './core/stopped-leader.ts'
import type { Fault, FaultCluster } from './fault.ts'
import { guests } from './guests.ts'
import { history } from './history.ts'
import { imports } from './imports.ts'
import { roles } from './roles.ts'

/** Event numbers reserved for one cycle. */
const NUMBERS = 100_000
const HOSTS = ['a', 'b', 'c']
const SYNCS = 50

const names = (agents: readonly Node[]): string => agents.map(({ name }) => name).join(', ')

/** In turn: the leader, all voters, one follower, all voters, both followers. */
async function poweredTrial(
  cleanup: Cleanup,
  kind: FileSystem,
  voters: number,
  chance: RandomSource
): Promise<FaultCluster> {
  const cluster = await powerCluster(cleanup, kind, voters)
  const { site, agents, ledger } = cluster
  const victimsOf = async (nth: number): Promise<readonly Node[]> => {
    const leader = await site.leader()
    const followers = agents.filter(agent => agent !== leader)
    return [[leader], agents, followers.slice(0, 1), agents, followers][nth % 5] ?? agents
  }
  return {
    ledger,
    async cycle(nth) {
      const victims = (await victimsOf(nth)).slice(0, agents.length)
      const wrong = await cutPower(cluster, victims.length === 0 ? agents : victims, nth * NUMBERS, chance)
      return { summary: `power cut of ${names(victims)} of ${voters}`, errors: wrong }
    },
    stop: () => site.stop()
  }
}

const power = (kind: FileSystem): Fault => ({
  name: `power-${kind}`,
  unavailable: () => imagesUnavailable(kind),
  cyclesMax: 10,
  start: (cleanup, chance) => poweredTrial(cleanup, kind, draw(chance, 4) === 0 ? 1 : 3, chance)
})

const cuts: Fault = {
  name: 'cuts',
  unavailable: networkUnavailable,
  cyclesMax: 64,
  async start(cleanup) {
    const cluster = await partitionCluster(cleanup)
    return {
      ledger: cluster.ledger,
      async cycle(nth) {
        const cut = cutsOf(HOSTS, nth % 64)
        const { progressMs, terms, wrong } = await partition(cluster, cut, nth * NUMBERS)
        const links = cut.map(([from, to]) => `${from}>${to}`).join(' ') || 'nothing'
        const progress = progressMs === null ? 'no majority' : `progress after ${progressMs.toFixed(0)} ms`
        return { summary: `cut ${links}: ${progress}, ${terms} new terms`, errors: wrong }
      },
      stop: () => cluster.site.stop()
    }
  }
}

const stop: Fault = {
  name: 'stop',
  unavailable: () => false,
  cyclesMax: 20,
  async start(cleanup) {
    const cluster = await threeVoters(cleanup)
    return {
      ledger: cluster.ledger,
      async cycle(nth) {
        const { progressMs, wrong } = await stopLeader(cluster, nth * NUMBERS)
        return { summary: `leader stopped: progress after ${progressMs.toFixed(0)} ms`, errors: wrong }
      },
      stop: () => cluster.site.stop()
    }
  }
}

const fsync: Fault = {
  name: 'fsync',
  unavailable: () => tracingUnavailable() || imagesUnavailable('ext4'),
  cyclesMax: SYNCS,
  async start(cleanup) {
    const trial = new SyncFailures(cleanup)
    const ledger = newLedger()
    return {
      ledger,
      async cycle(nth) {
        const position = (nth % SYNCS) + 1
        const { acknowledged, failed, code, wrong } = await trial.fail('fdatasync', position)
        for (let at = 0; at < acknowledged; at++) ledger.acknowledged.set(nth * NUMBERS + at, at)
        const file = failed === null ? 'none failed' : `failed ${failed.split('/').slice(-2).join('/')}`
        return {
          summary: `sync ${position}: ${file}, ${acknowledged} acknowledged, exit ${code ?? 'none'}`,
          errors: wrong
        }
      },
      stop: async () => {}
    }
  }
}

const full: Fault = {
  name: 'full',
  unavailable: () => imagesUnavailable('ext4'),
  cyclesMax: 1,
  async start(cleanup, chance) {
    const cluster = await smallDiskCluster(cleanup, draw(chance, 2) === 0 ? 1 : 3)
    const { site, agents, ledger, image, makeRoom } = cluster
    return {
      ledger,
      async cycle(nth) {
        const [agent] = agents
        if (agent === undefined) throw new Error('a cluster has a machine')
        await fillDisk(cluster, agent, nth * NUMBERS)
        const giveBack = image.fill(0)
        if (draw(chance, 2) === 0) await site.node(agent.name).kill()
        await pause(draw(chance, 3_000))
        giveBack()
        makeRoom()
        if (agent.pid === 0) await site.node(agent.name).start()
        await until('the log to continue', async () => !(await isFull(agent)))
        return {
          summary: `disk of ${agent.name} of ${agents.length} full`,
          errors: await clusterErrors(agents, ledger)
        }
      },
      stop: () => site.stop()
    }
  }
}

/** By the name in `--faults`. */
export const FAULTS: ReadonlyMap<string, readonly Fault[]> = new Map([
  ['power', [power('ext4'), power('xfs')]],
  ['cuts', [cuts]],
  ['fsync', [fsync]],
  ['full', [full]],
  ['stop', [stop]],
  ['roles', [roles]],
  ['imports', [imports]],
  ['address', [address]],
  ['guests', [guests]],
  ['history', [history]]
])
