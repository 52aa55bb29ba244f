/** Goal: SIGTERM and Ctrl-C end all that npm started. Method: the real npm and package.json, with steps that wait. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { until } from '../../../test/rig/until.ts'

const ROOT = join(import.meta.dirname, '../../..')
const RUN = join(ROOT, 'scripts/run.js')
const MANIFEST = readFileSync(join(ROOT, 'package.json'), 'utf8')

/** Like an installer or the build, it passes no signal on. */
const BLOCKS = `import { execSync } from 'node:child_process'
execSync('sleep 60 & touch ready; wait; echo survived', { stdio: 'inherit' })`
/** Like the runner, it needs some time to end. */
const CLEANS_UP = `import { writeFileSync } from 'node:fs'
process.on('SIGTERM', () => setTimeout(() => process.exit(writeFileSync('clean', '')), 200))
setTimeout(() => console.log('survived'), 60_000)
writeFileSync('ready', '')`

async function terminate(t: Test, script: string, steps: Readonly<Record<string, string>>) {
  const cwd = t.testdir({ 'package.json': MANIFEST, scripts: { 'run.js': t.fixture('symlink', RUN), ...steps } })
  const env = { PATH: process.env['PATH'], HOME: cwd, npm_config_update_notifier: 'false' }
  const npm = spawn('npm', ['run', '-s', script], { cwd, env, stdio: ['ignore', 'pipe', 'ignore'] })
  const output = text(npm.stdout) // It ends with the last process that has inherited it.
  await until('the step', async () => existsSync(join(cwd, 'ready')))
  npm.kill('SIGTERM')
  const [code] = await once(npm, 'exit')
  return { code, isClean: existsSync(join(cwd, 'clean')), output: await output }
}

t.test('the setup ends with all its programs, and the tests do not begin', async t => {
  const ended = await terminate(t, 'test', { 'setup.js': BLOCKS, 'test.ts': "console.log('began')" })
  t.hasStrict(ended, { code: 143, output: '' })
})

t.test('npm waits for the cleanup of a runner that a nested npm has started', async t => {
  const ended = await terminate(t, 'test:gate', { 'setup.js': '', 'test.ts': CLEANS_UP })
  t.strictSame(ended, { code: 143, isClean: true, output: '' })
})

/** Like `npm ci`, the child outlives its parent after Ctrl-C. It ends when the test closes its input. */
const LEAVES_CHILD = `import { execFileSync } from 'node:child_process'
execFileSync('sh', ['-c', 'trap "" INT; touch ready; cat; touch clean'], { stdio: 'inherit' })`

t.test('after Ctrl-C, npm start waits for an installer that is still cleaning up', async t => {
  const scripts = { 'run.js': t.fixture('symlink', RUN), 'setup.js': LEAVES_CHILD }
  const cwd = t.testdir({ 'package.json': MANIFEST, scripts })
  const env = { PATH: process.env['PATH'], HOME: cwd, npm_config_update_notifier: 'false' }
  const npm = spawn('npm', ['start', '-s'], { cwd, env, detached: true })
  const ended = once(npm, 'exit').then(([code]) => ({ code, isClean: existsSync(join(cwd, 'clean')) }))
  await until('the step', async () => existsSync(join(cwd, 'ready')))
  process.kill(-Number(npm.pid), 'SIGINT')
  t.match(String(await Promise.race([once(npm.stderr, 'data'), ended.then(() => '')])), /^Waiting for /)
  npm.stdin.end()
  t.strictSame(await ended, { code: 130, isClean: true })
})

t.test('the last step gets the arguments as they are, and decides the exit code', async t => {
  const words = [RUN, 'true && sh -c', 'printf "%s|" "$0" "$@"; exit 3', 'a b', '$HOME']
  t.hasStrict(spawnSync(process.execPath, words, { encoding: 'utf8' }), { status: 3, stdout: 'a b|$HOME|' })
})

t.test('every script that people start replaces the shell of npm', async t => {
  const { scripts } = JSON.parse(MANIFEST) as { readonly scripts: Readonly<Record<string, string>> }
  const others = Object.entries(scripts).filter(([, line]) => !/^(\w+=\w+ )?exec [^&;']+('[^']+')?$/.test(line))
  t.strictSame(
    others.map(([name]) => name),
    ['prepare', 'version'],
    'begin it with exec, or use scripts/run.js'
  )
})
