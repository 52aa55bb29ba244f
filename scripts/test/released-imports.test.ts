/** Goal: whatever the last release's manual and examples import from our libraries still exists. Reads git history. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { OLDEST_NEIGHBOUR } from '@hivemind/base'
import t from 'tap'
import { RELEASES } from '../../test/rig/old-release.ts'
import { isInHistory } from '../../test/upgrade/released-code.ts'

const ROOT = join(import.meta.dirname, '../..')
const COMMIT = RELEASES[OLDEST_NEIGHBOUR]
const SHOWN = ['README.md', 'docs', 'examples', 'packages/sdk/api/README.md', 'packages/sdk/role/README.md']
const IMPORT = /import (type )?\{([^}]*)\} from '(@hivemind\/(?:api|role)(?:\/[\w-]+)?)'/g

/** One line that exports each imported name again. The compiler refuses it if the name is gone, or now only a type. */
function reexports(): string[] {
  const words = ['grep', '-hI', '', COMMIT, '--', ...SHOWN]
  const text = execFileSync('git', words, { cwd: ROOT, encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 })
  const imported = text.matchAll(IMPORT).flatMap(([, type = '', names = '', from = '']) =>
    names
      .split(',')
      .map(name => name.trim().replace(/ as .*/, ''))
      .filter(name => name !== '')
      .map(name => `${type}${name} as ALIAS } from '${from}'`)
  )
  return [...new Set(imported)].map((rest, at) => `export { ${rest.replace('ALIAS', `name${at}`)}`)
}

const skip = !isInHistory(COMMIT) && 'the history does not contain the commit'

t.test('every name that the last release imports in its manual and examples is still exported', { skip }, async t => {
  const lines = reexports()
  for (const name of ['connect', 'NODE_JOINED', 'type Harness'])
    t.ok(
      lines.some(line => line.includes(`{ ${name} as`)),
      name
    )
  mkdirSync(join(ROOT, 'tmp'), { recursive: true })
  const folder = mkdtempSync(join(ROOT, 'tmp', 'imports-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'imports.ts'), lines.join('\n'))
  const config = {
    extends: '../../tsconfig.check.json',
    include: ['imports.ts'],
    exclude: [],
    compilerOptions: { incremental: false, tsBuildInfoFile: null }
  }
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(config))
  const compiler = join(ROOT, 'node_modules/typescript/bin/tsc')
  const { status, stdout } = spawnSync(process.execPath, [compiler, '-p', folder], { encoding: 'utf8' })
  t.same({ status, stdout }, { status: 0, stdout: '' })
})
