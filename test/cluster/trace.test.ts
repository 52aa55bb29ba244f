/**
 * Goal: external checkers can verify a cluster: the traces of all voters show the leader of each term, through a kill
 * -9 and a graceful stop, and the documented checker finds a term with two leaders. Method: three real voters that
 * write traces, and the published checker.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { convergedLogs } from '../rig/clients/logs.ts'
import { run, Site, startCommand, until } from '../rig/index.ts'

const CHECKER = fileURLToPath(new URL('../../examples/programs/02-check-election-safety.ts', import.meta.url))
const site = new Site({ t })

interface Row {
  readonly event: string
  readonly node: string
  readonly term: number
  readonly number: number
}

const traceOf = (name: string): string => site.path(`${name}.ndjson`)
const rowsOf = (name: string): readonly Row[] =>
  readFileSync(traceOf(name), 'utf8')
    .trimEnd()
    .split('\n')
    .map(line => JSON.parse(line) as Row)
const files = ['a', 'b', 'c'].map(traceOf)

t.test('the traces of three voters show one leader for each term', async t => {
  const agents = await site.voters(3)
  for (const { name } of agents) {
    await site.node(name).restart({ more: ['--trace', traceOf(name)] })
  }
  const first = await site.leader()
  await first.client.log.append({ type: 'test.traced', payload: {} })
  await site.node(first.name).kill()
  const second = await site.leader()
  await second.client.log.append({ type: 'test.traced', payload: {} })
  await site.node(first.name).start({ more: ['--trace', traceOf(first.name)] })
  await convergedLogs(agents)
  const checked = await run(files, CHECKER)
  t.match(checked, { code: 0, stdout: /lines in 3 traces: \d+ terms with one leader each/ })

  const { term, name } = await second.client.status()
  const last = rowsOf(name).findLast(({ event }) => event === 'BecomeLeader')
  t.equal(last?.term, term, 'the trace of the leader ends with its term')
  const lives = rowsOf(first.name).filter(({ event }) => event === 'InitState')
  t.equal(lives.length, 2, 'each process start of the killed leader begins with its state')
})

t.test('a trace ends with a complete line after a graceful stop', async t => {
  const { name } = await site.leader()
  const livesOf = (): number => rowsOf(name).filter(({ number }) => number === 1).length
  const before = livesOf()
  await site.node(name).try('agent stop')
  site.node(name).pid = 0
  const words = ['agent', 'run', '--data-dir', site.node(name).dataDir, '--trace', traceOf(name)]
  const running = startCommand(words)
  t.teardown(() => running.child.kill('SIGKILL'))
  await until('the agent to answer', () => site.node(name).client.status({ deadlineMs: 1_000 }))
  await site.node(name).try('agent stop')
  await running.ended
  t.ok(readFileSync(traceOf(name), 'utf8').endsWith('}\n'), 'the last line is complete')
  t.equal(livesOf(), before + 1, 'process starts are distinguished')
})

t.test('the checker reports a term with two leaders', async t => {
  const forged = site.path('forged.ndjson')
  const stolen = rowsOf('b')
    .concat(rowsOf('a'), rowsOf('c'))
    .find(({ event }) => event === 'BecomeLeader')
  writeFileSync(forged, `${JSON.stringify({ ...stolen, node: 'impostor' })}\n`)
  const checked = await run([...files, forged], CHECKER)
  t.match(checked, { code: 1, stderr: new RegExp(`term ${stolen?.term} has two leaders: .*impostor`) })
})

t.test('an agent does not start if its trace cannot be opened', async t => {
  const { dataDir, name } = [...site.nodes.values()].find(({ pid }) => pid === 0) ?? site.a
  if (site.node(name).pid !== 0) await site.node(name).kill()
  const result = await run(['agent', 'run', '--data-dir', dataDir, '--trace', join(site.directory, 'no', 'such')])
  t.match(result, { code: 78, stderr: /HIVE_AGENT_TRACE/ })
})
