/**
 * What systemd needs in a container. It gets no capability for that: all that it would mount is mounted for it, and it
 * may make control groups below its own. See https://systemd.io/CONTAINER_INTERFACE/
 *
 * It gets `/run` and `/tmp` in memory, and can create up to 1,024 control groups.
 */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findInside, type Mount } from '../paths.ts'

const CGROUPS = '/sys/fs/cgroup'
const PROGRAMS = ['/lib/systemd/systemd', '/usr/lib/systemd/systemd']
/** Control groups take memory of the node that no limit counts. */
const GROUPS_MAX = 1_024

export const SYSTEM_INIT = '/sbin/init'

/** A whole system starts with one of these programs, and may shut itself down. */
export const isInit = (program = ''): boolean => [SYSTEM_INIT, '/usr/sbin/init', ...PROGRAMS].includes(program)

/** The signal that makes systemd shut down. */
export const SYSTEMD_STOP_SIGNAL = 'SIGRTMIN+3'

/**
 * @param files - of the container
 * @returns the directory of its control group in version 2, which hybrid nodes have too; undefined without systemd
 */
export function findSystemdGroup(files: string, program: string | undefined, cgroup: string): string | undefined {
  if (!isInit(program) || PROGRAMS.every(path => findInside(files, path) === null)) return undefined
  const root = [CGROUPS, join(CGROUPS, 'unified')].find(path => existsSync(join(path, 'cgroup.controllers')))
  if (root !== undefined) return join(root, cgroup)
  throw new Error(
    'systemd in a container needs cgroup v2, which is not mounted on this node; ' +
      'boot it with the kernel parameter systemd.unified_cgroup_hierarchy=1'
  )
}

export const SYSTEMD_MOUNTS: readonly Mount[] = Object.entries({
  '/run': '755',
  '/run/lock': '1777',
  '/tmp': '1777'
}).map(([destination, mode]) => ({
  destination,
  type: 'tmpfs',
  source: 'tmpfs',
  options: ['nosuid', 'nodev', `mode=${mode}`]
}))

/** A writable mount of the container's own group. Containers without systemd get a read-only one. */
export const systemdGroupMount = (group: string): Mount => ({
  destination: CGROUPS,
  type: 'bind',
  source: group,
  options: ['bind', 'rprivate', 'nosuid', 'noexec', 'nodev']
})

/**
 * The limits of the container are files of that group. The kernel protects them only if the node has mounted it with
 * `nsdelegate`. runc skips those that do not exist.
 */
export const LIMIT_FILES: readonly string[] = Object.entries({
  cgroup: ['max.depth', 'max.descendants', 'type'],
  cpu: ['idle', 'max', 'max.burst', 'weight', 'weight.nice'],
  cpuset: ['cpus', 'cpus.exclusive', 'cpus.partition', 'mems'],
  io: ['bfq.weight', 'latency', 'max', 'weight'],
  memory: ['high', 'low', 'max', 'min', 'swap.high', 'swap.max'],
  pids: ['max']
}).flatMap(([controller, names]) => names.map(name => `${CGROUPS}/${controller}.${name}`))

/** Call this after runc has made the group, and before the program begins. */
export const limitGroups = (group: string): void =>
  writeFileSync(join(group, 'cgroup.max.descendants'), String(GROUPS_MAX))
