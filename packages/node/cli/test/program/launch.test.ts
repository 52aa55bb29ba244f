/**
 * Goal: the launchers work on any Node from 12 on. Method: the real launchers, copied where this package's surroundings
 * are not.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import t from 'tap'
import { directory } from '../directory.ts'

const bin = join(import.meta.dirname, '../../bin')

/** The machine's own Node when it is too old for us; that is what the launchers are for. */
const oldNode = (process.env['PATH'] ?? '')
  .split(delimiter)
  .filter(each => !each.includes('node_modules'))
  .map(folder => join(folder, 'node'))
  .find(path => /^v(1[2-9]|2[0-5])\./.test(spawnSync(path, ['--version'], { encoding: 'utf8' }).stdout ?? ''))
const skip = oldNode === undefined ? 'no Node older than 26 is installed' : false

/** The launchers beside an entry of our own, and perhaps a package `node`. */
function launcherBeside(
  t: { teardown: (remove: () => void) => unknown },
  entry: string,
  newer: 'with-node' | 'alone'
): string {
  const root = directory(t)
  cpSync(bin, join(root, 'cli/bin'), { recursive: true })
  mkdirSync(join(root, 'cli/bundle'))
  writeFileSync(join(root, 'cli/package.json'), '{"type":"module"}')
  writeFileSync(join(root, 'cli/bundle/main.js'), entry)
  if (newer === 'with-node') {
    mkdirSync(join(root, 'node_modules/node/bin'), { recursive: true })
    writeFileSync(
      join(root, 'node_modules/node/package.json'),
      JSON.stringify({ name: 'node', version: process.versions.node })
    )
    const wrapper = join(root, 'node_modules/node/bin/node')
    writeFileSync(wrapper, `#!/bin/sh\nexec '${process.execPath}' "$@"\n`)
    chmodSync(wrapper, 0o755)
  }
  return join(root, 'cli/bin/hivemind.js')
}

const ENTRY = 'console.log(process.versions.node.split(".")[0] >= 26, ...process.argv.slice(2)); process.exitCode = 7'

t.test('an old Node says in one line what is needed and what to do, and exits 78', { skip }, async t => {
  const launcher = launcherBeside(t, ENTRY, 'alone')
  const refused = (what: RegExp): void => {
    const { status, stderr, stdout } = spawnSync(oldNode!, [launcher, 'status'], { encoding: 'utf8' })
    t.same([status, stdout], [78, ''])
    t.match(stderr, /^error HIVE_CLI_NODE: hivemind needs Node\.js 26 or newer; this is v[\d.]+ \(.+\n$/)
    t.match(stderr, what)
  }
  refused(/ Install it from .*, or run npm install node@26 in the same project\.\n/)
  mkdirSync(join(launcher, '../../src')) // As in a checkout.
  refused(/ Run npm ci in this checkout/)
})

t.test('an old Node hands over to the npm package node: words, exit code and stdin pass', { skip }, async t => {
  const launcher = launcherBeside(t, `${ENTRY}; process.stdin.pipe(process.stdout)`, 'with-node')
  const { status, stdout } = spawnSync(oldNode!, [launcher, 'log', '--x=y z'], { encoding: 'utf8', input: 'typed' })
  t.equal(status, 7)
  t.equal(stdout, 'true log --x=y z\ntyped')
})

t.test('signals pass through an old Node, and so does the end by a signal', { skip }, async t => {
  const graceful = spawn(
    oldNode!,
    [
      launcherBeside(
        t,
        'process.on("SIGTERM", () => { console.log("asked"); process.exit(5) }); setInterval(() => {}, 1000); ' +
          'console.log("up")',
        'with-node'
      )
    ],
    { stdio: ['ignore', 'pipe', 'inherit'] }
  )
  await once(graceful.stdout, 'data')
  graceful.kill('SIGTERM')
  t.strictSame(await once(graceful, 'exit'), [5, null])
  const killed = spawn(oldNode!, [launcherBeside(t, 'setInterval(() => {}, 1000); console.log("up")', 'with-node')], {
    stdio: ['ignore', 'pipe', 'inherit']
  })
  await once(killed.stdout, 'data')
  killed.kill('SIGTERM')
  t.strictSame(await once(killed, 'exit'), [null, 'SIGTERM'])
})

t.test('a new Node runs the built entry itself', async t => {
  const { status, stdout } = spawnSync(process.execPath, [launcherBeside(t, ENTRY, 'alone'), 'a'], { encoding: 'utf8' })
  t.equal(status, 7)
  t.equal(stdout, 'true a\n')
})

t.test('both programs run from the sources of this checkout', async t => {
  for (const [name, words, text] of [
    ['hivemind.js', ['version'], /^hivemind \d/],
    ['hivemind-lite.js', ['--version'], /^hivemind-lite \d/]
  ] as const) {
    const { status, stdout } = spawnSync(process.execPath, ['--conditions=hivemind-src', join(bin, name), ...words], {
      encoding: 'utf8'
    })
    t.equal(status, 0)
    t.match(stdout, text)
  }
})

t.test('a reader that stops reading is no error', async t => {
  const { status, stderr } = spawnSync(
    'sh',
    ['-c', `'${process.execPath}' --conditions=hivemind-src '${join(bin, 'hivemind.js')}' help --json | head -c 10`],
    { encoding: 'utf8' }
  )
  t.equal(status, 0)
  t.equal(stderr, '')
})
