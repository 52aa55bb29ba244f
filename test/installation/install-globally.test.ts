/**
 * Goal: `npm install -g` works with the git URL, although npm then prepares its clone in another way. Method: as in
 * install-from-git.test.ts, with an empty folder as the global prefix.
 *
 * Roles: dns, host.
 */
import { join } from 'node:path'
import t from 'tap'
import { findOldNode, Machine, ROOT } from '../rig/hosts/installation.ts'

const machine = new Machine(findOldNode())
t.teardown(() => machine.remove())

t.test('npm installs the repository globally from its git URL', async t => {
  const prefix = machine.newFolder('global')
  await machine.install(machine.folder, ['--global', '--prefix', prefix, '--allow-git=all', `git+file://${ROOT}`])
  await machine.tryDemoAndExample(t, { bin: join(prefix, 'bin'), root: join(prefix, 'lib/node_modules/hivemind') })
})
