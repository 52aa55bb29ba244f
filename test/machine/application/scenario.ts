/**
 * Goal: an application works on a server as users rent it, whatever its system does in the meantime.
 * Method: Debian 13 under QEMU, with its own kernel, nftables, WireGuard, systemd, control groups and AppArmor.
 */
import assert from 'node:assert/strict'
import { until } from '../../rig/until.ts'
import { qemu } from '../harness/emulators.ts'
import { ADDRESS } from '../harness/images.ts'
import { type Machine, PATIENCE_MS } from '../harness/machine.ts'
import type { Part, Scenario } from '../harness/scenario.ts'
import { checkConfined, confine, grantRights } from './apparmor.ts'
import { checkLimits, disturbLimits } from './limits.ts'
import { checkFirewall, tunnel } from './network.ts'
import { checkServes, deploy, exec, importImage, type, writePage } from './shop.ts'
import { fillWithSites } from './sites.ts'
import { backUp, checkTrim, grow, restore } from './volumes.ts'

const install: Part = async (machine, { debianPackage }) => {
  assert.equal(await machine.run('stat -fc %T /sys/fs/cgroup; aa-enabled'), 'cgroup2fs\nYes')
  await machine.install(debianPackage())
  await machine.run(`hivemind init --name a --listen ${ADDRESS}:7400`)
  assert.match(await machine.hivemind('status'), /\bHEALTHY/)
}

/** Everything is back without a person, with the page that was written last. */
async function checkReturn(machine: Machine, page: string): Promise<void> {
  await until('the application', async () => await checkServes(machine, page).then(() => true), PATIENCE_MS)
  assert.equal(await exec(machine, 'cat /files/page'), page)
  for (const check of [checkFirewall, checkLimits, checkTrim, checkConfined]) await check(machine)
  assert.equal(await machine.run('systemctl --failed --no-legend'), '')
  const { items }: { items: Array<{ type: string }> } = JSON.parse(
    (await machine.tryHivemind('problems', '-o', 'json')).stdout
  )
  assert.deepEqual(
    items.filter(({ type }) => type !== 'out-of-memory'),
    [],
    'only the test of the limits shows'
  )
}

const reboot: Part = async machine => {
  await writePage(machine, 'rebooted')
  await machine.reboot()
  await checkReturn(machine, 'rebooted')
}

const cutPower: Part = async machine => {
  await writePage(machine, 'cut')
  await type(machine, 'node tag a power=cut')
  await machine.cutPower()
  await machine.boot()
  await checkReturn(machine, 'cut')
  assert.match(await type(machine, 'node show a'), /power=cut/)
}

export const application: Scenario = {
  suite: 'trixie',
  emulator: qemu('8G'),
  parts: {
    install,
    image: importImage,
    deploy,
    firewall: checkFirewall,
    limits: checkLimits,
    backup: backUp,
    restore,
    growth: grow,
    systemd: disturbLimits,
    fstrim: checkTrim,
    apparmor: confine,
    rights: grantRights,
    reboot,
    'power-cut': cutPower,
    tunnel,
    sites: fillWithSites
  }
}
