/** The hint for an agent that does not answer. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { errorOf } from '@hivemind/api/internal'
import { errorFactory, HivemindError, sharedErrors } from '@hivemind/base'
import { type AgentLocation, findAgent } from '@hivemind/command'
import t, { type Test } from 'tap'
import { explainUnreachable } from '../../src/agent/unreachable.ts'
import { directory } from '../directory.ts'
import { ran } from '../running.ts'

t.test('the hint after a timeout names the context, unless a write may have arrived', async t => {
  const hintFor = async (changed: 'no' | 'unknown', cause?: Error): Promise<string> => {
    const error = new HivemindError(errorFactory(sharedErrors)('HIVE_TIMEOUT', 'no response', { changed }), { cause })
    const explained = await explainUnreachable(error, { context: { name: 'shop' } } as AgentLocation, {})
    return (explained as HivemindError).details.hint
  }
  t.match(await hintFor('no', new Error('aborted')), /context shop.*setup root@OTHER/)
  t.notMatch(await hintFor('unknown', new Error('aborted')), /context/)
  t.notMatch(await hintFor('no'), /context/)
})

t.test('the hint names the proxy by the way of the connection, whatever the message says', async t => {
  const hintFor = async (message: string, cause: object): Promise<string> => {
    const error = new HivemindError(errorFactory(sharedErrors)('HIVE_TIMEOUT', message, { changed: 'no' }), { cause })
    return ((await explainUnreachable(error, { context: { name: 'shop' } } as AgentLocation, {})) as HivemindError).hint
  }
  t.match(await hintFor('no response', { proxied: true, sent: false }), /Check the proxy/)
  t.match(await hintFor('no response', { proxied: true, sent: true }), /context shop/)
  t.match(await hintFor('not through the proxy at all', { proxied: false, sent: false }), /context shop/)
})

t.test('a node that was removed is told to join again, and not to start its agent', async t => {
  const details = errorOf('HIVE_AGENT_UNREACHABLE', 'no agent answers')
  const last = { ...details, code: 'HIVE_MEMBER_CUT', message: 'd was removed' }
  const location = findAgent({ 'data-dir': t.testdir({ 'last-error.json': JSON.stringify(last) }) } as never, {})
  const explained = (await explainUnreachable(new HivemindError(details), location, {})) as HivemindError
  t.match(explained.details, { code: details.code, message: 'd was removed', hint: 'hivemind agent reset' })
})

t.test('a machine without a cluster is told so, and one with a stopped agent is told to start it', async t => {
  const dataDir = t.testdir({ none: {}, stopped: { 'agent.json': '{}' } })
  t.match((await ran(['status', '--data-dir', join(dataDir, 'none')])).err, /belongs to no cluster.*hivemind init/s)
  t.match((await ran(['status', '--data-dir', join(dataDir, 'stopped')])).err, /hivemind agent start/)
})

t.test('a word that may be a command of a role is not just unknown while no agent answers', async t => {
  t.match(await ran(['poll', 'results', '--data-dir', directory(t)]), { exit: 2, err: /one of your roles.*no agent/ })
})

/** A home with a lab of a, b and c. A running agent is only a process with the command line of one. */
async function homeWithLab(t: Test, running: readonly string[] = []) {
  const HOME = directory(t)
  const lab = join(HOME, '.hivemind', 'lab')
  const agents = ['a', 'b', 'c'].map(name => ({ name, dataDir: join(lab, name) }))
  for (const { name, dataDir } of agents) {
    mkdirSync(dataDir, { recursive: true })
    writeFileSync(join(dataDir, 'agent.json'), '{}')
    if (!running.includes(name)) continue
    const child = spawn('sh', ['-c', 'echo; read line', 'run', '--data-dir', dataDir])
    t.teardown(() => child.kill())
    await once(child.stdout, 'data')
    writeFileSync(join(dataDir, 'agent.pid'), String(child.pid))
  }
  writeFileSync(join(lab, 'lab.json'), JSON.stringify({ whole: true, agents }))
  return { HOME, lab }
}

t.test('a stopped lab is named as the cause, for commands of hivemind and of roles', async t => {
  const { HOME, lab } = await homeWithLab(t)
  for (const HIVEMIND_DATA_DIR of [join(lab, 'b'), lab, join(HOME, 'typo')])
    for (const [exit, ...words] of [
      [3, 'status'],
      [3, 'app', 'list'],
      [2, 'poll', 'results'],
      [2, 'till']
    ] as const) {
      const ended = await ran(words, { env: { HOME, HIVEMIND_DATA_DIR } })
      t.match(ended, { exit, err: /the lab in \S+ is stopped.*hivemind lab up(?! --)/s })
      t.notMatch(ended.err, /hivemind (init|join|agent start)|did you mean "pool"/)
    }
  t.match((await ran(['status', '--data-dir', join(lab, 'a')])).err, `hivemind lab up --dir ${lab}`)
})

t.test('the default directory yields to a stopped lab, also if a killed agent has left its socket', async t => {
  const { HOME, lab } = await homeWithLab(t)
  for (const [from, place] of [
    ['default', join(HOME, 'agent')],
    ['lab', join(lab, 'a')]
  ] as const) {
    const error = new HivemindError(errorOf('HIVE_AGENT_UNREACHABLE', `no agent answers: ${place}/agent.sock`))
    const location = { dataDir: join(HOME, 'agent'), addr: `unix://${place}/agent.sock`, from }
    t.match(await explainUnreachable(error, location, { HOME }), { message: /is stopped$/, hint: 'hivemind lab up' })
  }
})

t.test('a missing data directory is named with its origin, and a running lab with its nodes', async t => {
  const { HOME, lab } = await homeWithLab(t, ['a', 'c'])
  const typo = join(HOME, 'typo')
  for (const words of [['status'], ['poll', 'results'], ['agent', 'start']]) {
    const { err } = await ran(words, { env: { HOME, HIVEMIND_DATA_DIR: typo } })
    t.match(err, `${typo}, which HIVEMIND_DATA_DIR names, does not exist`)
    t.notMatch(err, 'lab up')
  }
  const { err } = await ran(['status', '--data-dir', typo], { env: { HOME, HIVEMIND_DATA_DIR: lab } })
  t.match(err, `${typo} does not exist`)
  t.match(err, `${lab}/a, ${lab}/c`)
})

t.test('the hint names the node of a lab that is down', async t => {
  const { HOME, lab } = await homeWithLab(t, ['a', 'b'])
  const hint = `hivemind agent start --data-dir ${lab}/c`
  const ended = await ran(['agent', 'start', '--data-dir', lab], { env: { HOME } })
  t.match(ended, { exit: 78, err: 'folder of a lab' })
  t.match(ended.err, hint)
  t.match((await ran(['status', '--data-dir', join(lab, 'c')], { env: { HOME } })).err, hint)
})

t.test('--timeout, which the hint names, also counts while the command of a role is looked up', async t => {
  const silent = createServer()
  const path = join(directory(t), 'agent.sock')
  t.teardown(() => silent.close().closeAllConnections())
  await once(silent.listen(path), 'listening')
  const { err } = await ran(['app', 'list', '--addr', `unix://${path}`, '--timeout', '50ms'])
  t.match(err, /no response to role-list within 50 ms/)
})
