/** Goal: the workflows for GitHub Actions are valid, and have few rights. Method: they are read, and not run. */
import { spawnSync } from 'node:child_process'
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { parse } from 'yaml'
import { ACTIONLINT } from '../../setup/conda.js'

interface Job {
  readonly permissions?: object
  readonly steps?: ReadonlyArray<{ readonly uses?: string; readonly with?: object }>
}
interface Workflow {
  readonly permissions?: object
  readonly jobs: Readonly<Record<string, Job>>
}

const root = join(import.meta.dirname, '../../..')
const read = (path: string): string => readFileSync(join(root, path), 'utf8')
const paths = globSync('.github/workflows/*.yml', { cwd: root })
const workflows = paths.map(path => parse(read(path)) as Workflow)
const jobs = workflows.flatMap(workflow => Object.entries(workflow.jobs))

const skip = !existsSync(ACTIONLINT) && 'needs actionlint, which npm run test:long installs with micromamba'
t.test('actionlint finds nothing', { skip }, async t => {
  const { status, stdout, stderr } = spawnSync(ACTIONLINT, paths, { cwd: root, encoding: 'utf8' })
  t.strictSame([status, stdout + stderr], [0, ''])
})

const manual = /```yaml\n(name: deploy\n.*?)```/s.exec(read('docs/how-to/previews.md'))?.[1] ?? ''

t.test('actionlint finds nothing in the workflow of the manual', { skip }, async t => {
  const { status, stdout, stderr } = spawnSync(ACTIONLINT, ['-'], { input: manual, encoding: 'utf8' })
  t.strictSame([status, stdout + stderr], [0, ''])
})

t.test('each job in the manual has its token as its only secret', async t => {
  const secrets = Object.values((parse(manual) as Workflow).jobs).map(job => [
    ...new Set(JSON.stringify(job).match(/(?<=secrets\.)\w+/g))
  ])
  t.strictSame(secrets, [['PRODUCTION_TOKEN'], ['PREVIEW_TOKEN']])
})

t.test('only the job that drafts a release may write', async t => {
  for (const { permissions } of workflows) t.strictSame(permissions, { contents: 'read' })
  const own = jobs.flatMap(([name, { permissions }]) => (permissions === undefined ? [] : [{ name, permissions }]))
  t.strictSame(own, [{ name: 'draft', permissions: { contents: 'write' } }])
})

t.test('every checkout has the whole history, and keeps no token', async t => {
  const checkouts = jobs.flatMap(([, { steps = [] }]) => steps).filter(({ uses }) => uses?.includes('/checkout@'))
  t.not(checkouts.length, 0)
  for (const step of checkouts) t.strictSame(step.with, { 'fetch-depth': 0, 'persist-credentials': false })
})

t.test('the scripts of npm that they call exist', async t => {
  const { scripts } = JSON.parse(read('package.json')) as { readonly scripts: object }
  const called = paths.flatMap(path => read(path).match(/(?<=npm run )[\w:]+/g) ?? [])
  t.not(called.length, 0)
  t.strictSame(
    called.filter(name => !(name in scripts)),
    []
  )
})

t.test('the actions of third parties are named by their commit', async t => {
  const used = jobs.flatMap(([, { steps = [] }]) => steps).flatMap(({ uses }) => uses ?? [])
  t.strictSame(
    used.filter(name => !/^actions\/|@[0-9a-f]{40}$/.test(name)),
    []
  )
})
