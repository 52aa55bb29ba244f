/**
 * Goal: an application works on a server as users rent it, whatever its system does in the meantime.
 * Method: Debian 13 under QEMU, with its own kernel, nftables, WireGuard, systemd, control groups and AppArmor.
 */
import assert from 'node:assert/strict'
import { qemu } from '../harness/emulators.ts'
import { ADDRESS } from '../harness/images.ts'
import type { Part, Scenario } from '../harness/scenario.ts'

const install: Part = async (machine, { debianPackage }) => {
  assert.equal(await machine.run('stat -fc %T /sys/fs/cgroup; aa-enabled'), 'cgroup2fs\nYes')
  await machine.install(debianPackage())
  await machine.run(`hivemind init --name a --listen ${ADDRESS}:7400`)
  assert.match(await machine.hivemind('status'), /\bHEALTHY/)
}

export const application: Scenario = { suite: 'trixie', emulator: qemu, parts: { install } }
