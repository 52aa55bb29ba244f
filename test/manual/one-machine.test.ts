/**
 * The README's demo and the first tutorial work as they stand, in this clone, without root and on loopback.
 *
 * Roles: dns, host.
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import t, { type Test } from 'tap'
import { patternOf, sectionOf, stepsOf } from '../rig/fixtures/manual-page.ts'
import { until } from '../rig/until.ts'
import { Shell } from './shell.ts'

const ROOT = join(import.meta.dirname, '../..')
const NOBODY = 65534
/**
 * The clone may be in a folder that only root can enter, so it is mounted in the account's home. The account gets its
 * own copy of `bin`, because npx calls chmod on the program.
 */
const AS_NOBODY = `mount --bind "$0" ~/hivemind && mount --bind ~/bin ~/hivemind/bin &&
  exec setpriv --reuid ${NOBODY} --regid ${NOBODY} --clear-groups "$@"`
/** The cluster may elect any of these nodes, whichever one a page shows. */
const HOLDER = /^holder +([bcd])$/m

const textOf = (page: string): string => readFileSync(join(ROOT, page), 'utf8')

interface Account {
  /** Runs a program as the account, which has the clone at ~/hivemind. */
  readonly prefix: readonly string[]
  readonly env: NodeJS.ProcessEnv
}

function createAccount(t: Test): Account {
  const home = mkdtempSync(join(tmpdir(), 'hm-'))
  const clone = join(home, 'hivemind')
  const env = {
    HOME: home,
    PATH: `${dirname(process.execPath)}:${process.env['PATH']}`,
    LANG: 'C.UTF-8',
    npm_config_offline: 'true',
    npm_config_update_notifier: 'false'
  }
  const isRoot = process.getuid?.() === 0
  if (isRoot) {
    mkdirSync(clone)
    cpSync(join(ROOT, 'bin'), join(home, 'bin'), { recursive: true })
    execFileSync('chown', ['-R', `${NOBODY}:${NOBODY}`, home])
  } else symlinkSync(ROOT, clone)
  const prefix = isRoot ? ['unshare', '--mount', '--propagation=slave', 'sh', '-c', AS_NOBODY, ROOT] : ['env']
  t.teardown(async () => {
    const shell = new Shell(prefix, env)
    await shell.type('[ ! -e .hivemind/lab/lab.json ] || node hivemind/bin/hivemind.cjs lab down')
    shell.close()
    rmSync(home, { recursive: true, force: true })
  })
  return { prefix, env }
}

async function npmStart(t: Test, { prefix: [program = '', ...words], env }: Account): Promise<void> {
  const npm = spawn(program, [...words, 'sh', '-c', 'cd ~/hivemind && exec npm start 2>&1'], { env })
  const ended = once(npm, 'exit')
  t.teardown(async () => {
    npm.kill('SIGTERM')
    await ended
  })
  let printed = ''
  npm.stdout.setEncoding('utf8').on('data', text => {
    printed += text
  })
  await until('the demo cluster', () => printed.includes('Ctrl-C stops the lab') || npm.exitCode !== null)
  if (npm.exitCode !== null) throw new Error('npm start failed', { cause: printed })
}

/** @returns the holders that the expected outputs reported, in order */
async function follow(t: Test, { prefix, env }: Account, page: string): Promise<string[]> {
  const shell = new Shell(prefix, env)
  t.teardown(() => shell.close())
  t.not((await shell.type('cd hivemind; id -u')).trim(), '0', 'the reader is not root')
  const holders: string[] = []
  let printed = ''
  let lastCommand = ''
  for (const step of stepsOf(page)) {
    if (step.type === 'file') await shell.type(`cat > ${step.path} <<'END OF FILE'\n${step.text}END OF FILE`)
    else if (step.type === 'commands') {
      printed = await shell.type(step.code)
      lastCommand = step.code.split('\n').at(-1) ?? ''
      t.pass(step.code.replace(/\n.*/s, ''))
      if (process.env['SHOW'] === '1') t.comment(`${step.code}\n\n${printed}`)
    } else {
      const patterns = step.lines.map(line => (HOLDER.test(line) ? HOLDER : patternOf(line)))
      // An append does not wait for consumers, so a reader repeats the last command, which only reads.
      await until(step.lines.join(', '), async () => {
        if (patterns.every(pattern => pattern.test(printed))) return true
        printed = await shell.type(lastCommand)
        return false
      })
      holders.push(...(HOLDER.exec(printed)?.slice(1) ?? []))
    }
  }
  return holders
}

t.test('the demo and the role of the README work on the cluster of npm start', async t => {
  const readme = textOf('README.md')
  const account = createAccount(t)
  await npmStart(t, account)
  const holders = await follow(t, account, readme.replace(sectionOf(readme, 'Join real machines'), ''))
  t.equal(new Set(holders).size, 2, 'another node takes over')
})

t.test('the first tutorial ends with a tested role that survives a failover', async t => {
  const holders = await follow(t, createAccount(t), textOf('docs/start/first-role.md'))
  t.equal(new Set(holders).size, 2, 'another node takes over')
})
