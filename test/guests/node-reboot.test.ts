/**
 * Goal: guests shut down cleanly with their node, come back with it, and outlive restarts of the agent. Method: a real
 * virtual machine in a container that boots systemd; runc does not work there.
 *
 * Roles: hypervisor.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makeDemoGuest } from '@hivemind/role-hypervisor/demo-guest'
import t from 'tap'
import { lacksForGuests } from '../../packages/roles/hypervisor/test/support/guest-image.ts'
import { assemble, ROOT } from '../../packaging/assemble.ts'
import { Container, prepareContainers } from '../rig/hosts/container.ts'
import { until } from '../rig/until.ts'

const HOME = '/var/lib/hivemind/roles/hypervisor'
const PROGRAMS = [
  '/usr/bin/qemu-system-x86_64',
  '/usr/bin/qemu-img',
  '/usr/bin/genisoimage',
  '/usr/share/qemu',
  '/usr/share/seabios',
  '/usr/lib/x86_64-linux-gnu/qemu'
]

const skip = lacksForGuests() || prepareContainers()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
const folder = mkdtempSync(join(tmpdir(), 'hm-'))
const node = new Container()
t.teardown(async () => {
  await node.remove()
  rmSync(folder, { recursive: true })
})

async function awaitGuest(): Promise<void> {
  await until('the guest', async () => node.try('hivemind vm list').includes(' running '))
}

/** A hypervisor that starts also runs QEMU for a moment, to learn what it can do. Only a guest's has a pid file. */
const pid = (): string =>
  node.run('for pid in $(pidof qemu-system-x86_64); do grep -qse -pidfile /proc/$pid/cmdline && echo $pid; done; true')

/** The files of the tarball, as docs/how-to/install.md describes it for systems without the Debian package. */
function install(): void {
  const programs = join(folder, 'package')
  const command = join(folder, 'hivemind')
  assemble(programs)
  writeFileSync(command, '#!/bin/sh\nexec node /opt/bin/hivemind.cjs "$@"\n', { mode: 0o755 })
  node.run(`mv ${node.copyIn(programs)} ${node.copyIn(join(ROOT, 'bin'))} /opt`)
  node.run(`mv ${node.copyIn(process.execPath)} ${node.copyIn(command)} /usr/bin`)
  for (const unit of ['hivemind.service', 'hivemind-guests.service'])
    node.run(`mv ${node.copyIn(join(ROOT, 'packaging', unit))} /etc/systemd/system`)
  node.run('systemctl enable --now hivemind && hivemind init --name a --listen 127.0.0.1:7400')
}

t.before(async () => {
  node.lend(...PROGRAMS)
  const { kernel, initrd, parameters } = await makeDemoGuest(folder)
  await node.boot()
  install()
  node.run(`hivemind role enable hypervisor &&
    hivemind image import tiny ${node.copyIn(kernel)} --initrd ${node.copyIn(initrd)} --parameters '${parameters}' &&
    hivemind vm define machine --image tiny --memory 128M --data-disk data=8M &&
    hivemind vm start machine`)
})

t.test('guests outlive a restart of all services', async t => {
  const before = pid()
  node.run('systemctl restart hivemind hivemind-guests')
  await awaitGuest()
  t.equal(pid(), before)
})

t.test('what guests wrote just before a reboot is there, and they run again', async t => {
  await until('the shell of the guest', async () => node.try(`cat ${HOME}/guests/*/console.log`).includes('# '))
  // While the disk is open, the text is only in the memory of the guest, which writes back after an hour.
  const typed =
    'echo 360000 > /proc/sys/vm/dirty_writeback_centisecs; ' +
    '(echo text-$((6 * 7)); echo written-$((6 * 7)) >&2; sleep 999) > /dev/vdb &'
  const isTyped = `grep -q written-42 ${HOME}/guests/*/console.log`
  // Without a terminal, only a signal ends the console.
  node.try(`echo '${typed}' | timeout 180 hivemind vm console machine --timeout 60s &
    timeout 180 sh -c 'until ${isTyped}; do sleep 0.2; done'; kill $!`)
  node.run(isTyped)
  const count = (): string => node.try(`grep -c text-42 ${HOME}/disks/*/data.qcow2`)
  t.equal(count(), '0')
  await node.powerOff()
  await node.boot()
  await awaitGuest()
  t.equal(count(), '1')
})

t.test('guests run again after a power cut', async t => {
  await node.cutPower()
  await node.boot()
  await awaitGuest()
  t.match(pid(), /^\d+$/)
  node.run('hivemind vm stop machine')
})
