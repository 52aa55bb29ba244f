/**
 * Goal: Ctrl-C stops all that `npm start` has started, and its hints work in a terminal that npm has not prepared.
 * Method: the real `npm start` in a process group of its own, which gets the signal as from a terminal.
 *
 * Roles: dns, host.
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { commandLineOf, processIds, sendSignal } from '@hivemind/system'
import t, { type Test } from 'tap'
import { PROGRAMS, ROOT } from '../rig/hosts/installation.ts'
import { until } from '../rig/until.ts'

/** Holds one agent before it writes its pid file. SIGUSR2 ends the command as a second Ctrl-C does. */
const PRELOAD = `process.on('SIGUSR2', () => process.exit(130))
if (process.argv[2] === 'run' && process.argv[4] === process.env.HELD) {
  require('node:fs').writeFileSync(process.env.HELD + '.held', '')
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
}`

class Terminal {
  readonly home = mkdtempSync(join(tmpdir(), 'hm-'))
  readonly dir = join(this.home, 'my lab')
  readonly #env = { HOME: this.home, PATH: PROGRAMS.join(':') }

  constructor(t: Test) {
    writeFileSync(join(this.home, 'preload.cjs'), PRELOAD)
    t.teardown(async () => {
      await until('the end of the lab', () => this.processes().map(pid => sendSignal(pid, 'SIGKILL')).length === 0)
      rmSync(this.home, { recursive: true })
    })
  }

  processes = (): number[] => processIds().filter(pid => commandLineOf(pid).join(' ').includes(this.dir))

  type = (line: string): string =>
    execFileSync('sh', ['-c', line], { cwd: this.home, env: this.#env, encoding: 'utf8', stdio: 'pipe' })

  start(words: readonly string[], held = 'nobody') {
    const env = { ...this.#env, NODE_OPTIONS: `--require ${this.home}/preload.cjs`, HELD: join(this.dir, held) }
    const npm = spawn('npm', ['start', '--', '--dir', this.dir, ...words], { cwd: ROOT, env, detached: true })
    let printed = ''
    for (const stream of [npm.stdout, npm.stderr])
      stream.on('data', chunk => {
        printed += chunk
      })
    return {
      printed: () => printed,
      ended: once(npm, 'close').then(([code]) => code),
      whenHeld: () => until(`agent ${held}`, () => existsSync(`${env.HELD}.held`)),
      pressCtrlC: () => sendSignal(-(npm.pid ?? 0), 'SIGINT')
    }
  }
}

const TWO_NODES = ['--voters', '1', '--members', '1']

for (const [name, held] of Object.entries({ 'the first agent': 'a', 'a joining agent': 'b' }))
  t.test(`Ctrl-C stops the lab while ${name} is loading`, async t => {
    const terminal = new Terminal(t)
    const npm = terminal.start(TWO_NODES, held)
    await npm.whenHeld()
    npm.pressCtrlC()
    t.equal(await npm.ended, 130)
    t.strictSame(terminal.processes(), [])
    t.match(npm.printed(), /the lab is stopped/)
  })

t.test('the agents stop even if the command ends without its cleanup', async t => {
  const terminal = new Terminal(t)
  await terminal.start(TWO_NODES, 'a').whenHeld()
  const command = terminal.processes().find(pid => commandLineOf(pid)[1] === 'bin/hivemind.cjs')
  t.equal(sendSignal(command ?? 0, 'SIGUSR2'), '')
  await until('the end of the agents', () => terminal.processes().length === 0)
})

t.test('Ctrl-C stops the lab while a role is being enabled, and the next start completes it', async t => {
  const terminal = new Terminal(t)
  const first = terminal.start(TWO_NODES)
  await until('the role', () => /role enable .*till/.test(first.printed()))
  first.pressCtrlC()
  await first.ended
  t.strictSame(terminal.processes(), [])

  const second = terminal.start(['--detach'])
  t.equal(await second.ended, 0, second.printed())
  await t.test('the printed lines work in another terminal', async t => {
    const [path, append, total] = second.printed().match(/^ {2}(export|hivemind) .* # .*$/gm) ?? []
    t.match(terminal.type([path, append, total].join('\n')), /^cents /m)
    t.match(terminal.type(`${path}\nhivemind-lite nodes --data-dir 'my lab/a'`), /^b /m)
  })
  await t.test('a lab that still runs is stopped by the printed command', async t => {
    const refused = terminal.start([])
    t.equal(await refused.ended, 6)
    t.match(terminal.type(/Stop it with: (.*)/.exec(refused.printed())?.[1] ?? ''), /stopped agents: 2/)
  })
})
