/**
 * Goal: after a boot in the middle of dpkg, the service starts from the files of one release. Method: dpkg installs
 * tiny packages with the real `preinst` into a folder, and is killed. A boot is the loss of `run`.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t, { type Test } from 'tap'
import { runSystem, unavailable } from '../rig/cleanup.ts'

const PREINST = readFileSync(join(import.meta.dirname, '../../packaging/debian/preinst'), 'utf8')
/** dpkg runs the old postrm when it has renamed the new files, and has not yet removed the old ones. */
const POSTRM = '#!/bin/sh\n[ -z "$INTERRUPT" ] || kill -KILL $PPID\n'
const skip = unavailable('dpkg', 'dpkg-deb')

function systemWithRelease1(t: Test) {
  const root = t.testdir({ run: {}, var: { lib: { dpkg: { updates: {}, status: '' } } } })
  const unpack = (version: string, env = {}): void => {
    const tree = join(root, version)
    const control = `Package: hivemind\nVersion: ${version}\nArchitecture: all\nMaintainer: test\nDescription: test\n`
    for (const [name, text] of Object.entries({
      'DEBIAN/control': control,
      'DEBIAN/preinst': PREINST,
      'DEBIAN/postrm': POSTRM,
      'usr/lib/hivemind/main': version,
      [`usr/lib/hivemind/chunk-${version}`]: version
    })) {
      mkdirSync(dirname(join(tree, name)), { recursive: true })
      writeFileSync(join(tree, name), text, { mode: 0o755 })
    }
    runSystem('dpkg-deb', '--build', tree)
    const words = [`--root=${root}`, '--log=/dev/null', '--force-script-chrootless', '--unpack', `${tree}.deb`]
    spawnSync('dpkg', words, { env: { ...process.env, ...env } })
  }
  /** @returns the releases that the programs belong to */
  const startService = (): string[] => {
    runSystem('env', `DPKG_ROOT=${root}`, 'sh', join(root, 'usr/lib/hivemind.previous/recover'))
    const programs = join(root, 'usr/lib/hivemind')
    return [...new Set(readdirSync(programs).map(name => readFileSync(join(programs, name), 'utf8')))].sort()
  }
  unpack('1')
  return { root, unpack, startService, boot: () => rmSync(join(root, 'run/hivemind-unpacking')) }
}

t.test('a mix of two releases becomes the previous one at a boot, and not while dpkg may run', { skip }, async t => {
  const { unpack, startService, boot } = systemWithRelease1(t)
  for (const version of ['2', '2']) unpack(version, { INTERRUPT: 'yes' })
  t.same(startService(), ['1', '2'])
  boot()
  t.same(startService(), ['1'])
  unpack('2')
  t.same(startService(), ['2'])
})

t.test('a release that was unpacked completely stays, and the previous one is removed', { skip }, async t => {
  const { root, unpack, startService, boot } = systemWithRelease1(t)
  unpack('2')
  boot()
  t.same(startService(), ['2'])
  t.same(readdirSync(join(root, 'usr/lib')), ['hivemind', 'systemd'])
})
