/**
 * Keeps systemd from taking processes out of our control groups. See https://systemd.io/CGROUP_DELEGATION/
 *
 * Under version 1, systemd moves all foreign processes to the root of a hierarchy when the first of its units needs
 * that controller. When the last one ends, it does so again, and removes their groups. Version 2 needs nothing: it has
 * one hierarchy, and the kernel refuses to turn off a controller that a group passes on to its children.
 */
import { existsSync, globSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '@hivemind/system'
import { CGROUPS, isVersion2, readOrEmpty } from './cgroups.ts'

const UNIT = 'hivemind-controllers.service'
const MANAGED = ['blkio', 'cpu', 'cpuacct', 'devices', 'memory', 'pids']
/** systemd never touches this hierarchy, so it tells where a process belongs. */
const UNMANAGED = 'freezer'

export const maySystemdMoveProcesses = (): boolean => existsSync('/run/systemd/system') && !isVersion2()

/** Start a unit that needs every controller until the next boot. That is itself a change, which moves processes. */
export async function holdControllers(): Promise<void> {
  if (existsSync(join('/run/systemd/transient', UNIT))) return
  await run('systemd-run', [
    `--unit=${UNIT}`,
    '--description=Controllers for the limits of hivemind containers',
    '--remain-after-exit',
    '--property=Delegate=yes',
    '--property=DefaultDependencies=no',
    '--property=IgnoreOnIsolate=yes',
    'true'
  ])
}

/** The controllers in which a process of a group is no longer in that group or below it. */
export function lostControllers(group: string, pid: number): readonly string[] {
  const isInside = new Map(
    readOrEmpty(`/proc/${pid}/cgroup`)
      .split('\n')
      .flatMap(line => {
        const [, names = '', path = ''] = line.split(':')
        return names.split(',').map(name => [name, path.includes(group)] as const)
      })
  )
  return isInside.get(UNMANAGED) === true ? MANAGED.filter(name => isInside.get(name) === false) : []
}

/** Put the processes of a group back. A group that was removed is not made again, because it would have no limits. */
export function returnProcesses(group: string): void {
  const lists = globSync(join(CGROUPS, UNMANAGED, group, '**/cgroup.procs'))
  for (const pid of lists.flatMap(list => readOrEmpty(list).match(/\d+/g) ?? [])) {
    for (const name of lostControllers(group, Number(pid)))
      try {
        writeFileSync(join(CGROUPS, name, group, 'cgroup.procs'), pid)
      } catch {} // The process or group is gone.
  }
}
