import t from 'tap'
import { nodeEndOfLife } from '../src/index.ts'

t.test('a line of Node is supported through its last day, and no longer', async t => {
  const lines = [
    ['24.24.0', '2028-04-30', '2028-05-01'],
    ['25.9.0', '2026-06-01', '2026-06-02'],
    ['26.3.1', '2029-04-30', '2029-05-01'],
    ['27.0.0', '2030-04-30', '2030-05-01']
  ] as const
  for (const [version, lastDay, nextDay] of lines) {
    t.equal(nodeEndOfLife(version, `${lastDay}T23:59:59.000Z`), null, version)
    t.match(nodeEndOfLife(version, nextDay), `Node.js ${version.slice(0, 2)} reached its end of life on ${lastDay}`)
  }
})

t.test('a version that cannot be read gives no warning', async t => {
  t.equal(nodeEndOfLife('', '2030-01-01'), null)
})
