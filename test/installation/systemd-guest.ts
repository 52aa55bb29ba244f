/** The Debian of the system test as a guest of the driver `container`. */
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { container } from '../../packages/roles/hypervisor/src/hypervisor/drivers/container/driver.ts'
import { readRun } from '../../packages/roles/hypervisor/src/hypervisor/drivers/container/run-record.ts'
import {
  begin,
  ContainerNode,
  ended,
  shell,
  until
} from '../../packages/roles/hypervisor/test/support/container-node.ts'
import { CACHED } from '../rig/hosts/container.ts'

export async function checkSystemdGuest(t: Test): Promise<void> {
  const skip = await container.problem()
  if (skip !== null) return void t.pass('', { skip })
  const left = ['var/cache', 'var/lib/apt', 'usr/share'].map(path => `--exclude=./${path}/*`)
  const node = new ContainerNode(execFileSync('tar', ['-cC', CACHED, ...left, '.'], { maxBuffer: 2 ** 30 }))
  t.teardown(async () => await node.remove())
  const guest = await node.start('debian')
  const state = async (): Promise<string> => (await shell(guest, 'systemctl is-system-running --wait')).stdout.trim()
  const booted = async (): Promise<boolean> => await until(async () => /running|degraded/.test(await state()))
  await booted()
  t.equal(await state(), 'running', (await shell(guest, 'systemctl --failed')).stdout)
  t.match(await shell(guest, 'grep CapBnd /proc/1/status'), { stdout: /a84425fb/ }, 'those of Docker, and SYS_BOOT')
  for (const line of [
    'mount -t tmpfs none /mnt',
    'echo max > /sys/fs/cgroup/cgroup.max.descendants',
    'unshare -U true'
  ])
    t.not((await shell(guest, line)).code, 0, line)
  const sockets = 'for (2, 38, 40) { print socket(S, $_, $_ == 2 ? 1 : 5, 0) ? "open " : ($! + 0) . " " }'
  t.equal((await shell(guest, '', { command: ['perl', '-e', sockets] })).stdout, 'open 1 1 ', 'no AF_ALG or AF_VSOCK')

  await shell(guest, 'systemctl reboot')
  t.match(await ended(guest), { ended: 0 })
  await begin(guest)
  await booted()
  await shell(guest, 'systemd-run -r -p ExecStop="touch /srv/clean" true')
  const { systemdGroup = '' } = readRun(guest) ?? {}
  t.ok(readdirSync(systemdGroup).includes('system.slice'))
  await container.shutdown(guest)
  t.match(await ended(guest), { program: { exit: { code: 130 } } })
  t.ok(existsSync(join(guest.disks, 'root/upper/srv/clean')))
  await container.stop(guest)
  t.notOk(existsSync(systemdGroup))
}
