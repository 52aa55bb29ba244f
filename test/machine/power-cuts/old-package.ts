/** The Debian package of an earlier release, built by that release's own script with today's Node. */
import assert from 'node:assert/strict'
import { existsSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { runSystem } from '../../rig/cleanup.ts'
import { oldRelease, RELEASES } from '../../rig/old-release.ts'

const OLD_VERSION = '0.1.8'
const ROOT = join(import.meta.dirname, '../../..')

/** @returns its path below `tmp`, where later runs find it again */
export function oldPackage(): string {
  const name = `hivemind_${OLD_VERSION}_amd64.deb`
  const path = join(ROOT, 'tmp', name)
  const checkout = join(ROOT, 'tmp', `${name}.checkout`)
  if (existsSync(path)) return path
  const release = oldRelease(RELEASES[OLD_VERSION])
  assert.ok(release, `the history of this checkout does not reach back to ${OLD_VERSION}`)
  rmSync(checkout, { recursive: true, force: true })
  runSystem('cp', '--archive', release.root, checkout)
  symlinkSync(join(ROOT, 'node_modules/node'), join(checkout, 'node_modules/node'))
  runSystem(process.execPath, join(checkout, 'scripts/package.ts'), '--only', 'deb')
  renameSync(join(checkout, 'release', name), path)
  rmSync(checkout, { recursive: true })
  return path
}
