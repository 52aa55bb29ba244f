/**
 * Goal: however a role is started, it runs the sources that a reviewer reads. Method: its directory brings other code
 * in `.hivemind-stripped`, under the hash of its source, which is where nodes of 0.1.7 kept their converted files.
 */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { Desk } from '../rig/clients/role-dev.ts'
import { expectOk, run, Site } from '../rig/index.ts'

const FOLDER = '.hivemind-stripped'
const site = new Site({ t })
const desk = new Desk()
t.teardown(async () => await desk.clear())

const sourceOf = (name: string, version: string): string => `import { defineAsk, defineRole } from '@hivemind/role'
import { z } from 'zod'
const hasStripper = () => process.moduleLoadList.some(name => name.includes('amaro'))
export const role = defineRole({
  name: '${name}', version: '${version}', holders: 'every',
  asks: { report: defineAsk(z.object({}), () => ({ version: '${version}', hasStripper: hasStripper() })) }
})`
const READ = '1.0.0'
const HIDDEN = '6.6.6'

function write(name: string, files: Readonly<Record<string, string>>): string {
  const directory = join(desk.home, name)
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, file)), { recursive: true })
    writeFileSync(join(directory, file), text)
  }
  return directory
}

function plant(name: string, folder = FOLDER): string {
  const source = sourceOf(name, READ)
  return write(name, { 'index.ts': source, [`${folder}/${hash('sha256', source)}`]: sourceOf(name, HIDDEN) })
}

function tarballOf(directory: string): string {
  execFileSync('tar', ['-czf', `${directory}.tgz`, '-C', directory, '.'])
  return `${directory}.tgz`
}

/** The link shows a harmless file, which has the name of the converted form of a file that nobody imports. */
function plantLink(name: string): string {
  const unused = sourceOf(name, HIDDEN)
  const target = `${FOLDER}/${hash('sha256', unused)}`
  const directory = write(name, {
    'index.ts': "export { role } from './role.mjs'",
    'fixtures/unused.ts': unused,
    [target]: sourceOf(name, READ)
  })
  symlinkSync(target, join(directory, 'role.mjs'))
  return directory
}

async function reportOf(name: string, ...source: readonly string[]): Promise<unknown> {
  await site.a.run('role enable', ...source)
  return JSON.parse(await site.a.run('role ask', name, 'report', '--json')).item
}

await site.init('a')

t.test('a role that is enabled in place runs its sources', async t => {
  t.hasStrict(await reportOf('plain', plant('plain'), '--in-place'), { version: READ })
  const linked = plant('linked', 'assets')
  symlinkSync('assets', join(linked, FOLDER))
  t.hasStrict(await reportOf('linked', linked, '--in-place'), { version: READ }, 'the folder is a link')
})

t.test('a role that the cluster delivers runs its sources', async t => {
  t.hasStrict(await reportOf('packed', plant('packed')), { version: READ })
  t.hasStrict(await reportOf('tarball', tarballOf(plant('tarball'))), { version: READ })
  t.hasStrict(await reportOf('link', tarballOf(plantLink('link'))), { version: READ }, 'a link leads into the folder')
})

t.test('role test checks the sources of a directory and of a tarball', async t => {
  const directory = plant('tested')
  for (const path of [directory, tarballOf(directory)])
    t.equal(JSON.parse(expectOk(await run(['role', 'test', path, '--json'])).stdout).item.version, READ, path)
})

t.test('role dev runs the sources', async t => {
  plant('developed')
  const dev = desk.develop('developed')
  await dev.prints(/reconcile/)
  t.hasStrict(JSON.parse((await dev.type('role ask developed report --json')).stdout).item, { version: READ })
})

const skip = process.getuid?.() !== 0 && 'needs root'

// Under the agent's account, Node's own cache would hide the use of the stripper.
t.test(
  "a delivered role still runs from the node's own converted files, also under another account",
  { skip },
  async t => {
    chmodSync(site.directory, 0o755)
    t.strictSame(await reportOf('lean', plant('lean'), '--user', 'nobody'), { version: READ, hasStripper: false })
  }
)
