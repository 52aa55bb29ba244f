/** When shared memory counts as nearly full or as stalled, and who is blamed, as tables. */
import t from 'tap'
import {
  isStalled, nextPressure, type Pressure, suspectAmong
} from '../../../src/hypervisor/controllers/memory-pressure.ts'

type Period = readonly [seconds: number, share: number, refaultsPerSecond: number, majorFaultsPerSecond: number]

const COURSES: ReadonlyArray<readonly [string, readonly Period[], isNearlyFull: boolean, isStalled: boolean]> = [
  ['a full group that thrashes for five seconds stalls', [[6, 0.95, 9_000, 300]], true, true],
  ['four seconds are not enough', [[5, 0.95, 9_000, 300]], true, false],
  ['a break begins them again', [[5, 0.95, 9_000, 300], [1, 0.95, 0, 0], [4, 0.95, 9_000, 300]], true, false],
  ['a full group that does not page is only reported', [[60, 0.99, 0, 0]], true, false],
  ['so is one that reads large files', [[60, 0.95, 90_000, 1]], true, false],
  ['so is one whose kernel counts no refaults', [[60, 0.99, Number.NaN, 300]], true, false],
  ['a group with room for caches never stalls', [[60, 0.84, 90_000, 300]], false, false],
  ['the report outlasts a slight fall', [[1, 0.86, 0, 0], [1, 0.82, 0, 0]], true, false],
  ['it ends at four fifths', [[1, 0.86, 0, 0], [1, 0.8, 0, 0]], false, false]
]
for (const [title, periods, ...expected] of COURSES) {
  t.test(title, async t => {
    const seconds = periods.flatMap(period => new Array<Period>(period[0]).fill(period))
    const end = seconds.reduce<Pressure>((last, [, share, refaults, majorFaults]) => nextPressure(last, {
      share, atMs: last.atMs + 1_000, refaults: last.refaults + refaults, majorFaults: last.majorFaults + majorFaults
    }), nextPressure(undefined, { share: 0, atMs: 0, refaults: 0, majorFaults: 0 }))
    t.strictSame([end.isNearlyFull, isStalled(end)], expected)
  })
}

const consumer = (id: string, usedMiB: number, grownMiB: number) =>
  ({ id, application: 'shop', service: id, usedMiB, grownMiB })

t.test('the suspect has grown most, and by at least 64 MiB', async t => {
  t.equal(suspectAmong([consumer('db', 900, 70), consumer('web', 200, 150)])?.id, 'web')
  t.equal(suspectAmong([consumer('db', 900, 63), consumer('web', 200, 10)]), undefined)
})
