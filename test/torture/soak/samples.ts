/**
 * Measures what the nodes of a soak hold. It counts only what is in their namespaces and directories, so other work
 * on the machine does not show.
 *
 * Reads `/proc` and the data directories, and runs `nft`, `ip`, `losetup` and `find`.
 */
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { basename } from 'node:path'
import { processIds, run } from '@hivemind/system'
import type { Heap, Heaps } from '../../rig/hosts/heaps.ts'
import type { Node } from '../../rig/index.ts'

/** For each quantity, the rise from one period to the next that counts as noise. */
export const TOLERANCES = {
  'heap MiB': 1,
  'memory MiB': 4,
  processes: 1,
  descriptors: 2,
  mounts: 1,
  devices: 1,
  rules: 2,
  resources: 2,
  files: 3,
  'disk MiB': 1
} as const
export type Quantity = keyof typeof TOLERANCES

/** The owner is a program on a node, a folder, or a kind. Readings of the same quantity and owner add up. */
export type Reading = readonly [quantity: Quantity, owner: string, value: number]

export type SampledAgent = Pick<Node, 'name' | 'client' | 'dataDir' | 'prefix' | 'pid'>

const MIB = 2 ** 20
const linesOf = (text: string): string[] => text.split('\n').filter(line => line !== '')

/** @param heaps - with these, `memory MiB` is what a process has outside of its heap */
export async function takeSample(agents: readonly SampledAgent[], heaps?: Heaps): Promise<readonly Reading[]> {
  const readings: Reading[] = []
  for (const agent of agents)
    readings.push(...(await ofProcesses(agent, heaps)), ...(await ofKernel(agent)), ...(await ofFiles(agent)))
  const resources = await agents[0]?.client.call('resource-list')
  const secrets = await agents[0]?.client.call('secret-list')
  for (const { kind } of resources?.items ?? []) readings.push(['resources', kind, 1])
  return [...readings, ['resources', 'secret', secrets?.items.length ?? 0]]
}

/** The programs in containers have other networks, and are not ours. */
async function ofProcesses(agent: SampledAgent, heaps?: Heaps): Promise<Reading[]> {
  const networkOf = (pid: number): number => statSync(`/proc/${pid}/ns/net`).ino
  const network = networkOf(agent.pid)
  const readings = processIds().map(async (pid): Promise<Reading[]> => {
    try {
      if (networkOf(pid) !== network) return []
      const owner = `${pid === agent.pid ? 'agent' : programOf(pid)} on ${agent.name}`
      const heap = await heaps?.of(pid)
      // Pages of files are left out, because they come and go with the pressure on the machine.
      const sizes = readFileSync(`/proc/${pid}/status`, 'utf8').matchAll(/^(?:RssAnon|RssShmem|VmSwap):\s+(\d+)/gm)
      return [
        ['processes', owner, 1],
        ['descriptors', owner, readdirSync(`/proc/${pid}/fd`).length],
        ...Array.from(sizes, ([, kiB]): Reading => ['memory MiB', owner, Number(kiB) / 1_024]),
        ...(heap === undefined ? [] : ofHeap(owner, heap))
      ]
    } catch {
      return []
    } // It has ended.
  })
  return (await Promise.all(readings)).flat()
}

/** The garbage and free space of a heap follow V8's tuning, so only its living objects count. */
const ofHeap = (owner: string, { retainedBytes, residentBytes }: Heap): Reading[] => [
  ['heap MiB', owner, retainedBytes / MIB],
  ['memory MiB', owner, -residentBytes / MIB]
]

/** A role runs in its home, which has its name. */
function programOf(pid: number): string {
  const program = readlinkSync(`/proc/${pid}/exe`)
  return program === process.execPath ? `role ${basename(readlinkSync(`/proc/${pid}/cwd`))}` : basename(program)
}

/** These follow the containers, which move between the nodes, so all nodes are counted together. */
async function ofKernel({ dataDir, pid, prefix: [enter = '', ...options] }: SampledAgent): Promise<Reading[]> {
  const printed = async (...words: readonly string[]): Promise<string> =>
    (await run(enter, [...options, ...words])).stdout
  const countOwn = (text: string): number => linesOf(text).filter(line => line.includes(`${dataDir}/`)).length
  return [
    ['mounts', 'the data directories', countOwn(readFileSync(`/proc/${pid}/mountinfo`, 'utf8'))],
    ['devices', 'the loop driver', countOwn(await printed('losetup', '--list', '--output', 'BACK-FILE'))],
    ['devices', 'the network', linesOf(await printed('ip', '-oneline', 'link')).length],
    // Commas separate the elements of a set, which count like rules.
    ['rules', 'the firewalls', (await printed('nft', 'list', 'ruleset')).split(/[,\n]+/).length],
    ['rules', 'the routing tables', linesOf(await printed('ip', 'route', 'show', 'table', 'all')).length]
  ]
}

/** Replicas and images move between the nodes, so the same folder of all nodes is one owner. */
async function ofFiles({ dataDir }: SampledAgent): Promise<Reading[]> {
  const { stdout } = await run('find', [dataDir, '-ignore_readdir_race', '-xdev', '-printf', '%b %P\\n'])
  return linesOf(stdout).flatMap((line): Reading[] => {
    const [blocks, path = ''] = line.split(' ')
    // Without their numbers, files that are named by a count or a hash have one owner.
    const owner = path
      .split('/')
      .slice(0, path.startsWith('roles/') ? 3 : 1)
      .join('/')
      .replace(/\w*\d[\w-]*/g, 'N')
    return [
      ['files', owner, 1],
      ['disk MiB', owner, (Number(blocks) * 512) / MIB]
    ]
  })
}
