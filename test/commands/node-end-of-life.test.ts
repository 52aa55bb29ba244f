/**
 * Goal: a Node that is past its end of life still runs hivemind, with a warning for people but none for scripts.
 * Method: the real programs, in a Node that claims to be version 25.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { run, Site, startCommand } from '../rig/index.ts'

const WARNING = 'Node.js 25 reached its end of life on 2026-06-01, and gets no security fixes'

const preload = join(t.testdir(), 'node-25.cjs')
writeFileSync(preload, "Object.defineProperty(process.versions, 'node', { value: '25.9.0' })")
const env = { NODE_OPTIONS: `--require ${preload}` }

t.test('a command warns on a terminal, and prints nothing more for a script', async t => {
  const typed = startCommand(['version'], 'terminal', env)
  await typed.ended
  t.match(typed.written(), `warning: ${WARNING}`)
  t.match(typed.written(), /^hivemind \d/m)
  t.hasStrict(await run(['version'], undefined, { env }), { code: 0, stderr: '' })
})

t.test('an agent warns in its log, and doctor reports the Node of the agent without failing', async t => {
  const site = new Site({ t, env })
  const { dataDir } = await site.init('a')
  t.match(readFileSync(join(dataDir, 'agent.log'), 'utf8'), WARNING)
  const { items } = await site.a.json<{
    readonly items: ReadonlyArray<{ readonly name: string }>
  }>('doctor')
  t.hasStrict(
    items.find(({ name }) => name === 'Node.js'),
    { verdict: 'warning', found: WARNING }
  )
})
