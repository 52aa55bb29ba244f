/** Paths in the files of a container mean what they mean inside it. */
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { existsInside } from '../../../src/hypervisor/drivers/container/paths.ts'

t.test('the links of an image lead to its own files, and never to those of the node', async t => {
  const directory = t.testdir({ node: { init: '' }, root: { own: { init: '' } } })
  const root = join(directory, 'root')
  for (const [name, target, exists] of [
    ['relative', 'own', true],
    ['absolute', '/own', true],
    ['above', '../node', false],
    ['outside', join(directory, 'node'), false],
    ['loop', 'loop', false],
    ['file', 'own/init', false]
  ] as const) {
    symlinkSync(target, join(root, name))
    t.equal(existsInside(root, `/${name}/init`), exists, name)
  }
})
