/** The limits of shop.yaml under version 2 of control groups. Programs run into each of them. */
import assert from 'node:assert/strict'
import type { Machine } from '../harness/machine.ts'
import type { Part } from '../harness/scenario.ts'
import { exec } from './shop.ts'

export async function checkLimits(machine: Machine): Promise<void> {
  const group = await exec(machine, 'cd /sys/fs/cgroup; cat /proc/1/cgroup memory.max cpu.max pids.max')
  assert.deepEqual(group.split('\n'), ['0::/', String(48 * 2 ** 20), '25000 100000', '40'])

  const allocate = 'for size in 8M 64M; do dd if=/dev/zero of=/dev/null count=1 bs=$size && echo 0 || echo $?; done'
  assert.equal(await exec(machine, allocate), '0\n137', 'only the larger program is killed')

  const spent = await exec(machine, 'time -f %P timeout 1 sh -c "while :; do :; done" 2>&1 || true')
  const percent = Number(/(\d+)%/.exec(spent)?.[1])
  assert.ok(percent > 0 && percent <= 35, `a busy loop got ${spent} of a processor`)

  const fork = '(for each in $(seq 50); do sleep 1d > /dev/null 2>&1 & echo $! >> /pids; done) 2>&1 || true'
  const end = 'while read pid; do kill $pid; done < /pids; : > /pids'
  assert.match(await exec(machine, `${fork}; ${end}`), /can't fork/)
}

/** A unit with a quota makes systemd begin to use a controller, and cease to. */
export const disturbLimits: Part = async machine => {
  const containers = 'find /sys/fs/cgroup/hivemind -name cgroup.procs | xargs grep -x "$(pgrep -f ^httpd.-f)"'
  const before = await machine.run(containers)
  await machine.run('systemctl daemon-reexec; systemd-run --wait --property=CPUQuota=50% true; systemctl daemon-reload')
  await checkLimits(machine)
  assert.equal(await machine.run(containers), before, 'the same processes are in the same groups')
}
