/** Goal: a zod that disagrees with the cluster is refused in a new declaration, and otherwise gets a warning. */
import type { Consumer, Control, Role } from '@hivemind/control'
import t from 'tap'
import { reviewSchemas } from '../../../src/roles/code/schema-agreement.ts'
import { apply, declare, newCluster } from './shop-cluster.ts'

const source = (at: string) => ({ type: 'path', at }) as const
const sold = (name: object = { type: 'string' }) => [{ type: 'sold', schema: { type: 'object', properties: { name } } }]
const shop = (declares = sold()) => ({
  name: 'shop',
  version: '2.0.0',
  source: source('/2'),
  events: { declares, imports: [] }
})

function verdict(control: Control, next: ReturnType<typeof shop>): string {
  try {
    return reviewSchemas(control, next, [{ type: 'sold', problem: 'PROBLEM' }]).join()
  } catch (error) {
    return `refused: ${(error as Error).message}`
  }
}
const REFUSED = 'refused: events: PROBLEM'
const WARNED = 'can stop a consumer at an event that the cluster accepts: PROBLEM'

t.test('a new or changed declaration is refused', async t => {
  const control = newCluster()
  t.equal(verdict(control, shop()), REFUSED)
  declare(control, sold({ type: 'string', maxLength: 5 }))
  t.equal(verdict(control, shop()), REFUSED)
})

t.test('an unchanged declaration gets a warning, also after its role was disabled', async t => {
  const control = newCluster()
  declare(control, sold())
  t.equal(verdict(control, shop()), WARNED)
  apply(control, 'role-disabled', { role: 'shop', from: 1 })
  t.equal(verdict(control, shop()), WARNED)
})

t.test('an imported type is refused unless the role consumes it already', async t => {
  const control = newCluster()
  t.equal(verdict(control, shop([])), REFUSED)
  declare(control, [])
  t.equal(verdict(control, shop([])), REFUSED)
  declare(control, [], { consumes: [{ name: 'all', events: ['sold'], from: 'now', resumes: false }] })
  t.equal(verdict(control, shop([])), WARNED)
})

t.test('a disabled consumer with a position gets a warning when it returns', async t => {
  const control = newCluster()
  control.consumers.set('shop/all', { role: 'shop' } as Consumer)
  t.equal(verdict(control, shop([])), WARNED)
})

t.test('a rollback gets a warning, whatever it declares', async t => {
  const control = newCluster()
  declare(control, [])
  const previous = { version: '2.0.0', source: source('/2'), config: {} }
  control.roles.set('shop', { ...(control.roles.get('shop') as Role), previous })
  t.equal(verdict(control, shop()), WARNED)
})

t.test('only a version that turns text() back into a string is warned of that', async t => {
  const control = newCluster()
  const text = sold({ type: 'string', format: 'storable-text' })
  declare(control, text)
  t.strictSame(reviewSchemas(control, shop(text), []), [])
  t.strictSame(reviewSchemas(control, shop(), []), [
    'allows new events to contain NUL characters and lone surrogates in sold.name again; to exclude them, use text()'
  ])
})
