/** The links between objects that the shipped roles state. */
import { dependenciesOf } from '@hivemind/catalogue/dependencies'
import t from 'tap'

t.test('a pool depends on its own budget, and on the budget of all pools', async t => {
  const pool = { kind: 'pool', name: 'web', definition: {}, tags: {}, parent: '' }
  const links = JSON.stringify(dependenciesOf([pool as never], () => 'fleet', (() => []) as never))
  t.match(links, '"budget/web"')
  t.match(links, '"budget/*"')
})
