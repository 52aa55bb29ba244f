/**
 * Goal: no port is given twice while others are left, although nothing listens on it yet. Method: take nearly all
 * ports, single ones and ranges in turn.
 */
import t from 'tap'
import { freePort, RANGE_SIZE } from '../../test/rig/ports.ts'

const ROW = 11

t.test('ports of a range are not given out again', async t => {
  const given = new Set<number>()
  let count = 0
  while (count < 0.9 * RANGE_SIZE) {
    const row = await freePort(ROW)
    const one = await freePort()
    for (let at = 0; at < ROW; at++) given.add(row + at)
    given.add(one)
    count += ROW + 1
  }
  t.equal(given.size, count)
})
