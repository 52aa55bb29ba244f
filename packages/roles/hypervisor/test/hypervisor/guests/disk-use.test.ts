/** Goal: kept disks that nothing uses are not examined again at each step. */
import t from 'tap'
import { DiskUse } from '../../../src/hypervisor/guests/kept/disk-use.ts'
import type { Driver, GuestPlace } from '../../../src/hypervisor/own-driver.ts'

t.test('a kept disk is examined until it is unused, and again once the log has had its guest', async t => {
  const use = new DiskUse()
  const found = { process: 'running', run: 3, isMounted: false }
  let looks = 0
  const status = async () => ({ ...found, looks: ++looks })
  const driver = { status, isInUse: () => found.isMounted } as unknown as Driver
  const check = async () => ({ ...(await use.check({} as GuestPlace, driver, true)), looks })

  t.strictSame(await check(), { run: 3, isMounted: false, looks: 1 })
  Object.assign(found, { process: 'none', isMounted: true })
  t.strictSame(await check(), { run: null, isMounted: true, looks: 2 })
  found.isMounted = false
  for (const _ of [1, 2]) t.strictSame(await check(), { run: null, isMounted: false, looks: 3 })
  use.forget()
  t.strictSame(await check(), { run: null, isMounted: false, looks: 4 })
})
