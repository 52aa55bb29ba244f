/**
 * Goal: all orders that can cause the condition of a check get the same consequence from it, and the ways out of
 * trouble stay open. Method: each line of the list has a case, which sets up its condition, and tries each order on a
 * cluster of its own.
 */

import type { Consequence } from '@hivemind/contracts'
import t from 'tap'
import { onlyFor, type PermissionCheck } from '../../src/checks/check.ts'
import { CHECKS, PERMISSION_CHECKS } from '../../src/checks/index.ts'
import * as rights from '../../src/checks/rights.ts'
import type { Deployer } from '../deployer.ts'
import { ACCESS } from './cases/access.ts'
import type { Cases } from './cases/case.ts'
import { DATA_LOSS } from './cases/data-loss.ts'
import { HOST_PATHS } from './cases/host-paths.ts'
import { NOTICES } from './cases/notices.ts'
import { RIGHTS } from './cases/rights.ts'
import { SERVICES } from './cases/services.ts'
import { TIMING } from './cases/timing.ts'
import { type Order, prepareOrder, type Scene } from './orders.ts'
import { addReplica, MOUNT, placeGuests } from './states.ts'

const CASES: Cases = { ...RIGHTS, ...TIMING, ...DATA_LOSS, ...HOST_PATHS, ...SERVICES, ...ACCESS, ...NOTICES }

t.test('every line of the list has a case of its own', async t => {
  t.strictSame(CHECKS.map(({ run }) => run.name).sort(), Object.keys(CASES).sort())
})

t.test('no permission check is limited to the orders that it names', async t => {
  // @ts-expect-error The compiler refuses it in the list of permission checks.
  const limited: PermissionCheck = { run: onlyFor(['apply'], rights.adminOnlyVolumes), shownTo: 'anybody' }
  t.ok(limited.run.isLimited)
  const others = CHECKS.filter(check => !PERMISSION_CHECKS.some(one => one === check))
  const isAboutRights = (name: string): boolean => name in rights || name in RIGHTS
  t.strictSame(others.map(({ run }) => run.name).filter(isAboutRights), [], 'none stands outside that list')
})

for (const check of CHECKS) {
  const one = CASES[check.run.name]
  if (one === undefined) continue
  const { line, orders, spared = [] } = one

  t.test(`${check.run.name} gives the same consequence to ${orders.join(', ')}`, async t => {
    const calls = t.capture(check, 'run', check.run)
    for (const order of orders) {
      const give = await prepareOrder(order, one)
      calls()
      const lines = await give()
      const found = calls().flatMap(call => ('returned' in call ? (call.returned as Consequence[]) : []))
      const isShown = lines.some(shown => line.test(shown) && found.some(({ text }) => shown.includes(text)))
      t.ok(isShown, order, { lines, found })
    }
    for (const order of spared) {
      const lines = await tryOrder(order, one)
      t.strictSame(
        lines.filter(text => line.test(text) || /^(refusal|loss)/.test(text)),
        [],
        `${order} is spared`
      )
    }
    const unproven = (check.except ?? []).filter(origin => !spared.some(order => order === origin))
    t.strictSame(unproven, [], 'its case spares the orders that it excepts')
  })
}

async function tryOrder(order: Order, scene: Scene): Promise<string[]> {
  const give = await prepareOrder(order, scene)
  return await give()
}

const refusalsOf = async (order: Order, scene: Scene): Promise<string[]> =>
  (await tryOrder(order, scene)).filter(text => text.startsWith('refusal'))

t.test('a start and a restore may use the floor of a disk', async t => {
  const sceneWith = (freeMiB: number): Scene => ({
    web: MOUNT,
    disturb: deployer => placeGuests(deployer, {}, freeMiB)
  })
  for (const order of ['start', 'first start'] as const)
    t.strictSame(await refusalsOf(order, sceneWith(4_352)), [], order)
  // This is exactly the volume, the disk of its replica, and what a node always leaves free.
  t.strictSame(await refusalsOf('restore', sceneWith(4_352 + 1_024 + 512)), [], 'restore')
})

t.test('a start needs no space for a replica that is still there', async t => {
  function disturb(deployer: Deployer): void {
    addReplica(deployer)
    placeGuests(deployer, {}, 0)
  }
  t.strictSame(await refusalsOf('start', { disturb }), [])
})
