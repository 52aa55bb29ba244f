/** Goal: a damaged package is refused, and no intact one. Method: packages of the real dpkg-deb, cut and changed. */
import { execFileSync } from 'node:child_process'
import { chmodSync, readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findProgram } from '@hivemind/system'
import * as fc from 'fast-check'
import t from 'tap'
import { givenPackages } from '../src/debian-package.ts'
import { findDamage } from '../src/package-damage.ts'

const control = 'Package: hivemind\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: a sample\n'
const root = t.testdir({ tree: { DEBIAN: { control }, file: 'content' } })
const path = join(root, 'tree.deb')
const skip = findProgram('dpkg-deb') === undefined && 'needs dpkg-deb'

function build(compression: string): Buffer {
  chmodSync(join(root, 'tree/DEBIAN'), 0o755)
  execFileSync('dpkg-deb', [`-Z${compression}`, '--root-owner-group', '--build', join(root, 'tree')])
  return readFileSync(path)
}

t.test('a package of any compression passes unless it is cut', { skip }, async t => {
  for (const content of ['gzip', 'xz', 'none'].map(build)) {
    t.equal(await findDamage(content), null)
    // The first eight bytes name the format, and the last one may be padding.
    await t.resolves(
      fc.assert(
        fc.property(
          fc.integer({ min: 8, max: content.length - 2 }),
          async length => (await findDamage(content.subarray(0, length))) !== null
        ),
        { seed: 1 }
      )
    )
  }
})

t.test('a package with changed bytes is refused before a machine reads it', { skip }, async t => {
  const content = build('gzip')
  const header = content.indexOf('data.tar.gz')
  for (const [offset, damage] of [
    [header - 20, 'its control.tar.gz is corrupt'],
    [header, 'it has no data.tar'],
    [header + 48, `the header at byte ${header} is invalid`],
    [content.length - 9, 'its data.tar.gz is corrupt']
  ] as const) {
    writeFileSync(path, Buffer.from(content).fill('X', offset, offset + 8))
    await t.rejects(givenPackages([path], {} as never), {
      code: 'HIVE_INSTALL_REFUSED',
      message: `the package ${path} is damaged: ${damage}; download or build it again`
    })
  }
})

t.test('a file that is far too large for a package is refused', async t => {
  writeFileSync(path, '')
  truncateSync(path, 513 * 2 ** 20)
  await t.rejects(givenPackages([path], {} as never), {
    message: 'cannot read the package: it is too large; expected at most 536870912 bytes'
  })
})
