/** Goal: the links that the last release printed, and the paths of its pages, still work. Reads the git history. */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { OLDEST_NEIGHBOUR } from '@hivemind/base'
import t from 'tap'
import { installedManual } from '../../packaging/manual.ts'
import { RELEASES } from '../../test/rig/old-release.ts'
import { linkProblems } from '../docs/page-checks.ts'

const ROOT = join(import.meta.dirname, '../..')
const COMMENT = /^\s*(\/?\*|\/\/)/
const files = installedManual(ROOT)
const pages = new Map([...files].filter(([path]) => path.endsWith('.md')).map(([path, text]) => [path, `${text}`]))

const isInRepository = (path: string): boolean => existsSync(join(ROOT, path))
const git = (...words: readonly string[]): string[] =>
  execFileSync('git', words, { cwd: ROOT, encoding: 'utf8' }).trimEnd().split('\n')

/** The links in its messages, help texts and units, and the link of each error code. */
function printedBy(commit: string): string[] {
  const lines = git('grep', '-hF', '.md', commit, '--', 'packages', 'packaging', ':!*.md', ':!*/test/*')
  const codes = git('grep', '-ohE', 'HIVE_[A-Z_]+', commit, '--', 'docs/errors.md')
  return [
    ...lines.filter(line => !COMMENT.test(line)).flatMap(line => line.match(/docs\/[\w/-]+\.md(#[\w-]+)?/g) ?? []),
    ...codes.map(code => `docs/errors.md#${code.toLowerCase()}`)
  ]
}

t.test('the links between the installed pages work', async t => {
  t.strictSame(
    linkProblems(pages, path => (path.endsWith('.md') ? pages.has(path) : isInRepository(path))),
    []
  )
})

const commit = RELEASES[OLDEST_NEIGHBOUR]
const skip = spawnSync('git', ['cat-file', '-e', commit], { cwd: ROOT }).status !== 0 && 'needs the git history'

t.test('the links that the last release printed work in the package', { skip }, async t => {
  const links = [...new Set(printedBy(commit))].map(link => `[link](${link})`).join('\n')
  const targets = [...pages].filter(([path]) => links.includes(path))
  const problems = linkProblems(new Map([...targets, [commit, links]]), path => files.has(path) && isInRepository(path))
  t.strictSame(
    problems.filter(problem => problem.startsWith(commit)),
    []
  )
})

t.test('the package has every page of the last release', { skip }, async t => {
  t.strictSame(
    git('ls-tree', '-r', '--name-only', commit, 'docs').filter(path => !files.has(path)),
    []
  )
})
