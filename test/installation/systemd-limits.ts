/** A real systemd, in a container with control groups of its own, against a group such as runc makes. */
import { join } from 'node:path'
import type { Test } from 'tap'
import { isVersion2 } from '../../packages/roles/hypervisor/src/hypervisor/os/cgroups.ts'
import { CACHED, Container } from '../rig/hosts/container.ts'

const ROOT = join(import.meta.dirname, '../..')
const MODULE = join(ROOT, 'packages/roles/hypervisor/src/hypervisor/os/systemd-cgroups.ts')
const GROUP = '/hivemind/web'
/** nspawn mounts the controllers read-only, and systemd looks for them only when it starts. */
const START = `sleep infinity > /dev/null 2>&1 &
  for root in $(findmnt -nlt cgroup,cgroup2 -o TARGET | grep -v cpuset); do
    mount -o remount,bind,rw $root; mkdir -p $root${GROUP}; echo $! > $root${GROUP}/cgroup.procs
  done; echo $!`
const CHANGES = [
  'systemctl daemon-reload',
  'systemctl daemon-reexec',
  'systemd-run -u quota -p CPUQuota=50% -p DevicePolicy=closed sleep infinity',
  'systemctl stop quota',
  'systemctl daemon-reload'
]

export async function checkLimits(t: Test): Promise<void> {
  if (isVersion2()) return void t.pass('', { skip: 'needs version 1 of control groups' })
  const machine = new Container(CACHED, [`--bind-ro=${ROOT}`, `--bind-ro=${process.execPath}:/usr/bin/node`])
  t.teardown(async () => await machine.remove())
  await machine.boot()
  const pid = machine.run(START)
  const call = (code: string): string =>
    machine.run(`node --conditions=hivemind-src -e 'const groups = await import("${MODULE}"); ${code}'`)
  const lost = (): string => call(`console.log(groups.lostControllers("${GROUP}", ${pid}).join())`)

  call('await groups.holdControllers()')
  machine.run('systemctl daemon-reexec; systemctl daemon-reload')
  t.match(lost(), /memory/, 'systemd has found new controllers')
  call(`await groups.holdControllers(); groups.returnProcesses("${GROUP}")`)
  for (const command of CHANGES) {
    machine.run(command)
    t.equal(lost(), '', command)
  }
  machine.run(`kill ${pid}`)
}
