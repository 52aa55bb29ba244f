/** In a checkout, `setup` and `upgrade run` build the package that they install. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { findCheckout } from '../../src/cluster/over-ssh.ts'

t.test('the command line finds the root of the checkout from which it runs', async t => {
  const { root, version } = findCheckout()!
  t.has(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')), { name: 'hivemind', version })
})
