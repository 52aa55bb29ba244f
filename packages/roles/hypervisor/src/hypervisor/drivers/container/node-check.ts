/** Whether this node can run containers, and how. */

import { accessSync, constants, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { findProgram, run } from '@hivemind/system'

/** Debian packages by program. */
const PACKAGES = {
  runc: 'runc',
  conmon: 'conmon',
  tar: 'tar',
  ip: 'iproute2',
  mount: 'mount',
  nsenter: 'util-linux',
  script: 'bsdutils'
}
const CGROUPS = '/sys/fs/cgroup'
const CONTROLLERS = ['memory', 'cpu', 'pids']

/** @returns what is missing, and what to do about it; null if nothing is */
export async function findProblem(): Promise<string | null> {
  if (process.getuid?.() !== 0) return 'containers need an agent that runs as root'
  const missing = Object.entries(PACKAGES)
    .filter(([program]) => findProgram(program) === undefined)
    .map(([, name]) => name)
  if (missing.length > 0) return `this node lacks ${missing.join(', ')}: apt-get install ${missing.join(' ')}`
  const lacking = missingControllers()
  return lacking.length === 0
    ? null
    : `the control groups of this node cannot limit ${lacking.join(', ')}: ` +
        `mount them in ${CGROUPS}, writable; some systems need the kernel parameter cgroup_enable=memory`
}

/** With cgroups v2, one file lists all controllers. With v1, and on hybrid systems, each has a directory. */
function missingControllers(): readonly string[] {
  const unified = join(CGROUPS, 'cgroup.controllers')
  const all = existsSync(unified) ? readFileSync(unified, 'utf8').trim().split(' ') : null
  return CONTROLLERS.filter(name =>
    all === null ? !isWritable(join(CGROUPS, name)) : !all.includes(name) || !isWritable(CGROUPS)
  )
}

function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK)
    return true
  } catch {
    return false
  }
}

/** The first process for `init: true`. It runs among the files of any image, so it must be linked statically. */
export function findTini(): string {
  const path = findProgram('tini-static')
  if (path === undefined) throw new Error('this node lacks tini-static, which "init: true" needs: apt-get install tini')
  return path
}

/** Whether runc can limit system calls. */
export const hasSeccomp = async (): Promise<boolean> => (await run('runc', ['--version'])).stdout.includes('libseccomp')

/** How many open files this node allows a process. */
export function openFilesMax(): number {
  const [, hard = ''] = /^Max open files +\S+ +(\S+)/m.exec(readFileSync('/proc/self/limits', 'utf8')) ?? []
  return Number(hard) || 1_048_576
}
