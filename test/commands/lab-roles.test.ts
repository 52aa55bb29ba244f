/**
 * Goal: the commands that `npm start` suggests work as they are printed, and its consumer can be watched everywhere.
 * Method: `lab up --demo` with real agents; a shell gets the suggested commands and the remedy of a problem.
 *
 * Roles: dns, host.
 */
import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { shellLine } from '@hivemind/base'
import t from 'tap'
import { expectOk, HIVEMIND, lite, run, startCommand, until } from '../rig/index.ts'
import { NO_BROWSER, openBrowser } from '../rig/programs/browser.ts'

const dir = mkdtempSync(join(tmpdir(), 'hm-'))
const onFirst = ['--data-dir', join(dir, 'a')]
const lab = startCommand(['lab', 'up', '--demo', '--members', '0', '--dir', dir], 'pipe', { npm_execpath: undefined })
t.teardown(async () => {
  lab.child.kill('SIGINT')
  await lab.ended
  rmSync(dir, { recursive: true, force: true })
})

async function type(line: string): Promise<string> {
  const program = `hivemind () { ${shellLine([process.execPath, HIVEMIND])} "$@"; }`
  return (await promisify(execFile)('sh', ['-c', `${program}; ${line}`])).stdout
}

const output = async (...words: string[]): Promise<string> => (await run([...words, ...onFirst])).stdout

await until('the lab', () => lab.written().includes('Ctrl-C stops the lab') || lab.child.exitCode !== null)
const [append = '', kill = '', total = ''] = lab.written().match(/^ {2}.* # .*$/gm) ?? []

const totalOf = async (orders: number): Promise<string> =>
  await until(`${orders} orders`, async () => {
    const text = await type(total)
    return Number(/orders +(\d+)/.exec(text)?.[1]) >= orders && text
  })

/** Only a type that no role declares lets a wrong payload reach the consumer. */
async function undeclareOrders(): Promise<void> {
  const file = join(dir, 'undeclared.ts')
  writeFileSync(file, readFileSync(join(dir, 'a', 'till.ts'), 'utf8').replace(/^ {2}events: .*\n/m, ''))
  expectOk(await run(['role', 'update', 'till', file, '--ignore-permissions', ...onFirst]))
  expectOk(await run(['event-type', 'remove', 'till.ordered', '--yes', ...onFirst]))
}

t.test('the total is right after the holder was killed', async t => {
  t.match(lab.written(), /Roles: .*host on a, b, c/)
  t.match(lab.written(), /Roles: .*dns on a/)
  await type(append)
  const [, holder] = /holder +(\w)/.exec(await totalOf(1)) ?? []
  await type(kill)
  t.match(await type(total), /cents +250\n/, 'the command waits for the next holder')
  await type(append)
  t.match(await totalOf(2), new RegExp(`cents +500\nholder +${holder === 'b' ? 'c' : 'b'}`))
})

t.test('the cluster refuses an order with a wrong payload', async t => {
  const { code, stderr } = await run(['log', 'append', '--type', 'till.ordered', '{"cents":2.5}', ...onFirst])
  t.not(code, 0)
  t.match(stderr, /HIVE_EVENT_INVALID: payload\.cents of till\.ordered is 2\.5/)
})

t.test('a stopped consumer is shown everywhere, and its remedy works', async t => {
  await undeclareOrders()
  await output('log', 'append', '--type', 'till.ordered', '{"cents":"many"}')
  await type(append)
  const remedy = await until('the problem', async () => /hivemind role seek .*/.exec(await output('problems'))?.[0])
  t.match(await output('status'), /CRITICAL.*consumer orders of role till has stopped at entry \d+/s)

  const [{ node, position, index }] = JSON.parse(await output('role', 'show', 'till', '-o', 'json')).item.consumers
  const row = new RegExp(`till +orders +${node} +invalid +${position} +[1-9]\\d* +entry \\d+: till.ordered`)
  t.match(await output('role', 'show', 'till'), row)
  t.match((await lite(['consumers', ...onFirst])).stdout, row)

  const metrics = await type(
    shellLine(['curl', '-s', '--unix-socket', join(dir, node, 'agent.sock'), 'http://a/metrics'])
  )
  for (const [name, value] of Object.entries({ up: 0, index, lag: '[1-9]\\d*' }))
    t.match(metrics, new RegExp(`^hivemind_role_consumer_${name}\\{role="till",consumer="orders"\\} ${value}$`, 'm'))

  await t.test('the console has its position and lag', { skip: NO_BROWSER }, async t => {
    const browser = await openBrowser()
    t.teardown(() => browser.close())
    const page = await browser.newPage()
    page.setDefaultTimeout(180_000)
    await page.goto(/Console: (\S+)/.exec(lab.written())?.[1] ?? '')
    await page.getByRole('link', { name: 'Roles', exact: true }).waitFor()
    await page.evaluate("location.hash = '#/roles/till'")
    const shown = await page.getByRole('row', { name: `orders on ${node}` }).textContent()
    t.match(shown, new RegExp(`invalid${position}[1-9]`))
  })

  await type(`${remedy} --yes ${shellLine(onFirst)}`)
  t.match(await totalOf(3), /cents +750\n/)
  await until('the end of the problem', async () => !(await output('problems')).includes('consumer orders'))
})
