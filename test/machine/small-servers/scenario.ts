/**
 * Goal: the smallest servers that people rent run their applications, with no setting changed.
 * Method: Debian 13 under QEMU, with 1 GB and with 2 GB of memory, and no swap.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { until } from '../../rig/until.ts'
import { exec, importImage, type } from '../application/shop.ts'
import { qemu } from '../harness/emulators.ts'
import { ADDRESS } from '../harness/images.ts'
import { type Machine, PATIENCE_MS } from '../harness/machine.ts'
import type { Part, Scenario } from '../harness/scenario.ts'
import { backUp, checkOrders, deploy, ORDERS, restore, update } from './database.ts'
import { beginSampling, measured } from './own-memory.ts'
import { deployTenants, leak, readLargeFiles, rush, swapFile, zram } from './pressure.ts'
import { checkSites, fillWithSites, reboot } from './sites.ts'

const install: Part = async (machine, given) => {
  assert.equal(await machine.run('swapon --show'), '')
  await machine.install(given.debianPackage())
  await machine.run(`hivemind init --name a --listen ${ADDRESS}:7400`)
  await beginSampling(machine)
  await importImage(machine, given)
}

async function killsOf(machine: Machine): Promise<string[]> {
  const { items }: { items: Array<{ type: string; cause: string }> } = JSON.parse(
    (await machine.tryHivemind('problems', '-o', 'json')).stdout
  )
  return items.filter(({ type }) => type === 'out-of-memory').map(({ cause }) => cause)
}

/** A replica allocates without end, again after each kill, while the log takes entries. */
const runAway =
  (checkOthers: (machine: Machine) => Promise<void>): Part =>
  async machine => {
    await machine.hivemind('apply', '-f', join(import.meta.dirname, 'noisy.yaml'), '--yes', '--wait', '15m')
    const agent = 'systemctl show --property=MainPID hivemind'
    const before = await machine.run(agent)
    await machine.tryHivemind('app', 'exec', 'noisy', 'hog', '--', 'touch', '/go') // It may be killed with its replica.
    const failures: unknown[] = []
    let writes = 0
    await until(
      'a second kill',
      async () => {
        await type(machine, `node tag a write=${++writes}`).catch(error => {
          failures.push(error)
        })
        return (await killsOf(machine)).some(cause => cause.includes('kills in all'))
      },
      PATIENCE_MS
    )
    assert.deepEqual(failures, [])
    assert.match((await killsOf(machine)).join('\n'), /^a process of the service hog of noisy was killed .*$/)
    assert.equal(await exec(machine, 'cat /starts; pidof dd > /dev/null', 'noisy', 'steady'), 'started')
    assert.equal(await machine.run(agent), before)
    await checkOthers(machine)
    await type(machine, 'app remove noisy --yes --wait 15m')
  }

export const oneGigabyte: Scenario = {
  suite: 'trixie',
  emulator: qemu('1G'),
  parts: {
    install,
    deploy: measured(deploy),
    backup: measured(backUp),
    update: measured(update),
    restore: measured(restore),
    runaway: measured(runAway(async machine => await checkOrders(machine, 2, ORDERS)))
  }
}

export const twoGigabytes: Scenario = {
  suite: 'trixie',
  emulator: qemu('2G'),
  parts: { install, sites: measured(fillWithSites), reboot: measured(reboot), runaway: measured(runAway(checkSites)) }
}

export const memoryPressure: Scenario = {
  suite: 'trixie',
  emulator: qemu('1G'),
  parts: { install, deploy: deployTenants, busy: readLargeFiles, leak, rush, 'swap-file': swapFile, zram }
}
