/** Finds and ends the processes, containers and mounts of a site. Reads /proc; runs runc and umount. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { commandLineOf, processIds } from '@hivemind/system'
import { runSystem } from './cleanup.ts'

/** A zombie process counts as gone. */
export function isAlive(pid: number): boolean {
  try {
    return !/^State:\s+[ZX]/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))
  } catch {
    return false
  }
}

/** A process is a zombie once its main thread has ended, but it keeps its ports and locks until the last one has. */
export function hasClosedFiles(pid: number): boolean {
  try {
    return !isAlive(pid) && readdirSync(`/proc/${pid}/task`).length <= 1
  } catch {
    return true
  }
}

function pidInFile(dataDir: string): number {
  try {
    return Number(readFileSync(join(dataDir, 'agent.pid'), 'utf8'))
  } catch {
    return 0
  }
}

/** The running agents of a node, also if a command has started them. An old pid may be another process's by now. */
export const agentsOf = ({ pid, dataDir }: { readonly pid: number; readonly dataDir: string }): readonly number[] =>
  [pid, pidInFile(dataDir)].filter(one => commandLineOf(one).includes(dataDir))

/** The directories of the running containers below a directory. */
export function containersBelow(directory: string): readonly string[] {
  return processIds()
    .flatMap(pid => commandLineOf(pid).filter(word => word.startsWith(`--bundle=${directory}/`)))
    .map(word => word.slice('--bundle='.length))
}

export function endContainers(bundles: readonly string[]): void {
  for (const bundle of bundles) {
    const runc = ['runc', '--root', join(bundle, 'runc')]
    try {
      for (const name of runSystem(...runc, 'list', '--quiet').match(/\S+/g) ?? [])
        runSystem(...runc, 'delete', '--force', name)
    } catch {
      /* It has ended. */
    }
  }
}

export function unmountBelow(directory: string): void {
  const points = readFileSync('/proc/self/mountinfo', 'utf8')
    .split('\n')
    .map(line => line.split(' ')[4] ?? '')
  for (const point of points.filter(point => point.startsWith(`${directory}/`)).reverse())
    runSystem('umount', '--lazy', point)
}
