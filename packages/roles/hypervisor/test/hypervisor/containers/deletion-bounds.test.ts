/** Goal: `app cp --delete` is refused outside one volume. Method: tables of mounts, without a container. */
import type { FileTree } from '@hivemind/system/copy'
import t from 'tap'
import { checkDeletion } from '../../../src/hypervisor/drivers/container/copy/deletion-bounds.ts'

const tree: FileTree = { resolve: path => path, pin: (path, use) => use(path) }
const volumes = [{ name: 'data', path: '/data', point: '/not/mounted/on/this/node' }]
const mounted = ['/', '/data', '/data/site/uploads']

for (const [what, target, named, error] of [
  ['a folder outside all volumes', '/etc', '/etc', /\/etc is not in a volume/],
  ['a volume with a mount in it', '/data', '/data', /\/data\/site\/uploads is another mount/],
  ['a folder with a mount in it', '/data/site', '/data/site', /\/data\/site\/uploads is another mount/],
  ['a folder of an inner mount', '/data/site/uploads/a', '/data/site/uploads/a', /is not in a volume/],
  ['a folder behind a link', '/data/other', '/data/link', /through a link/],
  ['a volume whose users are unknown', '/data/other', '/data/other', /another container mounts the volume data/]
] as const) {
  t.test(`--delete refuses ${what}`, async t => {
    t.throws(() => checkDeletion(target, named, { volumes, mounted }, tree), error)
  })
}
