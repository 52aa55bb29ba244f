/**
 * Goal: npm installs the repository from its git URL, with everything that the release package contains. Method: npm
 * clones the last commit of this checkout, builds it, and installs the result in an empty folder. The machine has
 * only the Node of this system, if that is an old one.
 *
 * Roles: all.
 */
import t from 'tap'
import { findOldNode, installedIn, Machine, ROOT } from '../rig/hosts/installation.ts'

const machine = new Machine(findOldNode())
t.teardown(() => machine.remove())

t.test('npm installs the repository from its git URL', async t => {
  const cwd = machine.newFolder('git')
  await machine.install(cwd, ['--allow-git=all', `git+file://${ROOT}`])
  await machine.tryDemoAndExample(t, installedIn(cwd))
  await machine.tryInstallation(t, installedIn(cwd))
})
