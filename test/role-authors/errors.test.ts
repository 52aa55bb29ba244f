/**
 * Goal: the first output of a unit test, of `role test` and of `role logs` names the file and line of a bug, and the
 * cause of its error. A test that fails also ends.
 * Method: a role for each planted bug, on one agent.
 */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildSync } from 'esbuild'
import t from 'tap'
import { expectOk, run, Site, until } from '../rig/index.ts'
import { BUGS, type Bug, plant } from './planted-bugs.ts'

/** Stands in for `npm install` in the role's directory. */
const SDK = fileURLToPath(new URL('../../packages/sdk/role/dist/provide-sdk.js', import.meta.url))
/** It only limits a test that hangs. */
const HANG_MS = 50_000

const site = new Site({ t })
t.before(async () => {
  await site.init()
})

async function logsWith(role: string, text: RegExp): Promise<string> {
  return await until(
    `${text} in the log of ${role}`,
    async () => {
      const { stdout } = expectOk(await site.a.try(`role logs ${role}`))
      return text.test(stdout) && stdout
    },
    HANG_MS
  )
}

for (const bug of BUGS) {
  const { directory, line } = await plant(bug, site.directory)

  t.test(`a unit test locates the bug of a role that ${bug.name}`, async t => {
    const options = { cwd: directory, env: {}, encoding: 'utf8', timeout: HANG_MS, killSignal: 'SIGKILL' } as const
    const { status, stdout } = spawnSync(process.execPath, ['--import', SDK, '--test'], options)
    t.equal(status, 1)
    for (const wanted of [line, bug.says]) t.match(stdout, wanted)
  })

  t.test(`role test locates the bug of a role that ${bug.name}`, async t => {
    const { code, stdout } = await run(['role', 'test', directory], undefined, { env: { WITH_SERVER: '1' } })
    t.equal(code, 10)
    for (const wanted of [line, bug.says, /index\.test\.ts +0 +failed +.*it works/]) t.match(stdout, wanted)
    t.notMatch(stdout, /did not end/)
  })

  t.test(`role logs locates the bug of a role that ${bug.name}`, async t => {
    await site.a.run(`role enable ${directory} ${bug.part === 'reconcile' ? '--detach' : '--wait 2m'}`)
    if (bug.part === 'action') await site.a.try('task run', bug.name, 'work')
    if (bug.part === 'consumer') await site.a.run(`log append --type ${bug.name}.ordered {}`)
    t.match(await logsWith(bug.name, bug.says), line)
    await site.a.run(`role disable ${bug.name} --yes`)
  })
}

t.test('the stack of a compiled role names its source', async t => {
  const [bug] = BUGS as readonly [Bug]
  const { directory, line } = await plant(bug, site.path('sources'))
  const outdir = site.path('compiled')
  const entryPoints = [join(directory, 'index.ts')]
  buildSync({ entryPoints, outdir, outExtension: { '.js': '.mjs' }, sourcemap: true, minify: true })
  t.match((await run(['role', 'test', outdir])).stdout, line)
})

t.test('role logs locates a logged error, an interval, a refused write and an ask', async t => {
  const path = site.path('others.ts')
  writeFileSync(
    path,
    `import { defineRole } from '@hivemind/role'
    import * as z from 'zod'; const LONG = 'y'.repeat(5_000)
    export const role = defineRole({
      name: 'others', version: '1.0.0', holders: 'every', config: z.object({}), select: () => null,
      reconcile (_, { log }) { log('error', 'x', { error: new Error('logged'), id: 7 }); log('info', LONG) },
      every: { write: { ms: 200, async run ({ resources }) { await resources.create('undeclared', 'one', {}) } } },
      asks: { crash: { about: 'crashes', reads: true, input: z.object({}), answer: input => input.no.field } }
    })`
  )
  await site.a.run(`role enable ${path} --detach`)
  await logsWith('others', /every\.write failed/)
  await site.a.try('role ask others crash')
  const logs = await logsWith('others', /ask crash failed/)
  t.match(logs, /^a: error: x \{"error":\{"message":"logged"\},"id":7\}\na: {3}Error: logged\na: +at .*others\.ts:5:/m)
  t.match(logs, /every\.write failed: .*others\.ts:6\)\na: {3}\w*Error: /)
  t.match(logs, /^a: error: ask crash failed\na: {3}TypeError: .*\na: +at .*others\.ts:7:/m)
  t.notMatch(logs, /role process exited/)
})
