/** A cgroup of the bench's own that limits CPU time, under either version of cgroups. Needs root. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const PERIOD_US = 100_000
const V1 = '/sys/fs/cgroup/cpu'
const V2 = '/sys/fs/cgroup'

/**
 * Create the group. It is removed when this process exits.
 *
 * @returns the prefix of a command that runs in it
 */
export function limitCpu(cores: number): readonly string[] {
  const isV1 = existsSync(join(V1, 'cpu.cfs_quota_us'))
  const root = isV1 ? V1 : V2
  const group = join(root, `hivemind-bench-${process.pid}`)
  const procs = join(group, 'cgroup.procs')
  mkdirSync(group)
  process.on('exit', () => {
    // Only an empty group can be removed, and killed processes take a moment to end.
    for (const pid of readFileSync(procs, 'utf8').match(/\d+/g) ?? []) {
      try {
        writeFileSync(join(root, 'cgroup.procs'), pid)
      } catch {
        /* It has ended. */
      }
    }
    const pause = new Int32Array(new SharedArrayBuffer(4))
    for (let tries = 0; tries < 100 && readFileSync(procs, 'utf8') !== ''; tries++) Atomics.wait(pause, 0, 0, 100)
    rmdirSync(group)
  })
  const quotaUs = Math.round(cores * PERIOD_US)
  if (isV1) writeFileSync(join(group, 'cpu.cfs_quota_us'), String(quotaUs))
  else writeFileSync(join(group, 'cpu.max'), `${quotaUs} ${PERIOD_US}`)
  return ['sh', '-c', 'echo $$ > "$0" && exec "$@"', procs]
}
