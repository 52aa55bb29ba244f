/** `--set` and `--unset` of `role enable` and `role update`. */
import t from 'tap'
import { settingsOf } from '../../src/commands/workloads/role/settings.ts'

const TEAM = { type: 'path', at: '/opt/pages' } as const
const BASE = { ports: [80], title: 'x', limits: { idleSeconds: 9, open: true } }
const set = (...set: string[]): unknown => settingsOf({ config: undefined, set }, TEAM, BASE)

t.test('a value gets the type of the present one, and the other settings stay', async t => {
  t.strictSame(set('ports=80,443', 'title=007,true', 'limits.idleSeconds=5m'), {
    ports: [80, 443],
    title: '007,true',
    limits: { idleSeconds: 300, open: true }
  })
  t.strictSame(set('limits={"open":false}', 'more=3'), { ...BASE, limits: { open: false }, more: 3 })
})

t.test('the catalogue tells the types of a shipped role', async t => {
  const options = { config: undefined, set: ['zones=a.test', 'listen=[::]:53', 'transfer.allow=::1,10.0.0.0/8'] }
  t.strictSame(settingsOf(options, { type: 'package', at: 'dns' }), {
    zones: ['a.test'],
    listen: '[::]:53',
    transfer: { allow: ['::1', '10.0.0.0/8'] }
  })
})

t.test('a change of settings that would lose a value is refused', async t => {
  t.throws(() => set('ports.0=81'), { message: /has no setting "0"/ })
  t.throws(() => set('title=a', 'title=b'), { message: /two values/ })
  t.throws(() => set('limits={open}'), { message: /valid JSON/ })
  t.throws(() => settingsOf({ config: undefined, set: undefined, unset: 'titel' }, TEAM, BASE), { message: /no such/ })
})
