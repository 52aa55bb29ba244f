/** A command keeps compiled code only where no other account can write. Method: the real launcher and bundle. */
import { spawnSync } from 'node:child_process'
import { chmodSync, chownSync, globSync, mkdirSync, statSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { directory } from '../directory.ts'

const LAUNCHER = join(import.meta.dirname, '../../bin/hivemind.js')
const NOBODY = 65_534

/** @returns the files that a command has left in `root` */
function filesAfterCommand(root: string, home: string): string[] {
  const { status, stderr } = spawnSync(process.execPath, [LAUNCHER, '--version'], { env: { HOME: home } })
  if (status !== 0 || stderr.length > 0) throw new Error(`exit ${status}: ${stderr}`)
  return globSync(['**/*', '**/.cache/**/*'], { cwd: root }).filter(file => statSync(join(root, file)).isFile())
}

function makeHome(root: string): string {
  mkdirSync(join(root, 'homes/ada'), { recursive: true, mode: 0o755 })
  return join(root, 'homes/ada')
}

t.test('the cache is private', async t => {
  const root = directory(t)
  const home = makeHome(root)
  t.match(filesAfterCommand(root, home), [/^homes\/ada\/\.cache\/hivemind\//])
  t.equal(statSync(join(home, '.cache/hivemind')).mode & 0o777, 0o700)
})

const openFolder = (path: string, mode: number): void => {
  mkdirSync(path, { recursive: true, mode: 0o755 })
  chmodSync(path, mode)
}
const UNSAFE: Record<string, (home: string) => void> = {
  'a home that its group can write to': home => chmodSync(home, 0o775),
  'an open folder above the home': home => chmodSync(join(home, '..'), 0o777),
  'an open folder for caches': home => openFolder(join(home, '.cache'), 0o777),
  'an open cache, even a sticky one': home => openFolder(join(home, '.cache/hivemind'), 0o1777),
  'a link to another place': home => symlinkSync('..', join(home, '.cache')),
  ...(process.geteuid?.() === 0 && {
    'the home of another account': (home: string) => chownSync(home, NOBODY, NOBODY),
    'a home in the folder of another account': (home: string) => chownSync(join(home, '..'), NOBODY, NOBODY)
  })
}
for (const [title, spoil] of Object.entries(UNSAFE)) {
  t.test(`there is no cache with ${title}`, async t => {
    const root = directory(t)
    const home = makeHome(root)
    spoil(home)
    t.strictSame(filesAfterCommand(root, home), [])
  })
}

t.test('a command works without a home', async t => {
  const root = directory(t)
  t.strictSame(filesAfterCommand(root, join(root, 'missing')), [])
})
