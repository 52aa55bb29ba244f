/** An application keeps the networks with host bits that an earlier release has stored. */
import t from 'tap'
import { CHECKS } from '../../src/checks/index.ts'
import { ADMIN, type Services } from '../deployer.ts'
import { upgraded } from './states.ts'

const STORED = '10.0.0.7/8'
const allowing = (...allow: string[]): Services => ({
  web: { routes: [{ host: 'shop.test', port: 80, settings: { allow } }] }
})

t.test('a stored network is accepted again, also by a rollback, and a new one is not', async t => {
  const deployer = upgraded()
  const check = CHECKS.find(({ run }) => run.name === 'networksWithHostBits')
  if (check === undefined) throw new Error('there is no such check')
  const unchecked = t.capture(check, 'run', () => [])
  await deployer.deploy(allowing(STORED), ADMIN)
  unchecked.restore()
  const refusalsOf = async (...allow: string[]) => (await deployer.plan(allowing(...allow), ADMIN)).refusals
  t.strictSame(await refusalsOf(STORED), [])
  t.strictSame(await refusalsOf(STORED, '192.0.2.0/24'), [])
  t.match((await refusalsOf(STORED, '192.0.2.7/24')).join(), /^service web: allow: 192.0.2.7\/24 has host bits set/)
  await deployer.deploy(allowing('10.0.0.0/8'), ADMIN)
  t.strictSame((await deployer.order('rollback', {}, { ...ADMIN, dryRun: true })).refusals, [])
})
