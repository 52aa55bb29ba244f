/** Goal: a quick test cannot use a program that `npm test` does not install, even if this machine has it. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import t from 'tap'
import { QUICK_PACKAGES } from '../../setup/debian.js'
import { blockExtraPrograms, providedPrograms } from '../../testing/extra-programs.ts'
import { findTests } from '../../testing/files.ts'
import { isLong } from '../../testing/suites.ts'

const ROOT = join(import.meta.dirname, '../../..')
/** Tests name these as parts of a guest or of an installation. */
const NEVER_STARTED = /\/(init|hivemind[\w-]*)$/
const provided = providedPrograms()
const skip = provided === undefined && 'needs the packages of Debian that npm test installs'

t.test('a new machine has the programs of the base, of the packages, and of their dependencies', { skip }, async t => {
  const names = ['sed', 'git', 'knotd', 'ps', 'python3', 'gcc', 'psql', 'jq']
  t.strictSame(
    names.filter(name => provided?.has(name)),
    ['sed', 'git', 'knotd', 'ps']
  )
})

t.test('an installed program fails if its package is not listed', { skip }, async t => {
  using _blocked = blockExtraPrograms(providedPrograms(QUICK_PACKAGES.filter(name => name !== 'knot')))
  const { status, stderr } = spawnSync('sh', ['-c', 'tinyproxy -v && knotd --version'], { encoding: 'utf8' })
  t.equal(status, 127)
  t.match(stderr, /^A quick test has started knotd, which npm test does not install/)
})

t.test('the runner fails a quick file that starts a program of no package', { skip }, async t => {
  const folder = t.testdir({
    'one.test.ts': `import { execSync } from 'node:child_process'
      execSync('own-tool')
      console.log('ok 1\\n1..1')`
  })
  writeFileSync(join(folder, 'own-tool'), '#!/bin/sh\n', { mode: 0o755 })
  const env = { ...process.env, PATH: `${process.env['PATH']}:${folder}` }
  const words = ['--conditions=hivemind-src', 'scripts/test.ts', join(folder, 'one.test.ts')]
  const { status, stderr } = spawnSync(process.execPath, words, { cwd: ROOT, env, encoding: 'utf8' })
  t.equal(status, 1)
  t.match(stderr, 'A quick test has started own-tool')
})

/** @returns the texts of the quick files and of the helpers that they import, by their paths */
function quickSources(): Map<string, string> {
  const paths = new Set(findTests(ROOT, []).filter(file => !isLong(file)))
  const sources = new Map<string, string>()
  for (const path of paths) {
    const text = readFileSync(join(ROOT, path), 'utf8')
    sources.set(path, text)
    const imports = text.match(/(?<= from ')\.[^']+(?='$)/gm)?.map(name => join(dirname(path), name)) ?? []
    for (const file of imports) if (/(^|\/)test\//.test(file) && existsSync(join(ROOT, file))) paths.add(file)
  }
  return sources
}

t.test('no quick test bypasses the PATH to reach an extra program, or one of conda-forge', { skip }, async t => {
  const found = [...quickSources()].flatMap(([file, text]) => {
    const paths = text.match(/(?<=['"`])(\/[\w.-]+)*\/s?bin\/[\w.+-]+/g) ?? []
    const extra = paths.filter(path => !NEVER_STARTED.test(path) && existsSync(path) && !provided?.has(basename(path)))
    return [...extra, ...(text.match(/setup\/conda\.js/) ?? [])].map(name => `${file}: ${name}`)
  })
  t.strictSame(found, [])
})
