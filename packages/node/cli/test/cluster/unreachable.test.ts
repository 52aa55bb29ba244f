/** The hint for an agent that does not answer. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { errorOf } from '@hivemind/api'
import { errorFactory, HivemindError, sharedErrors } from '@hivemind/base'
import { type AgentLocation, findAgent } from '@hivemind/command'
import t from 'tap'
import { explainUnreachable } from '../../src/agent/unreachable.ts'
import { directory } from '../directory.ts'
import { ran } from '../running.ts'

t.test('the hint after a timeout names the context, unless a write may have arrived', async t => {
  const hintFor = async (changed: 'no' | 'unknown', cause?: Error): Promise<string> => {
    const error = new HivemindError(errorFactory(sharedErrors)('HIVE_TIMEOUT', 'no response', { changed }), { cause })
    const explained = await explainUnreachable(error, { context: { name: 'shop' } } as AgentLocation)
    return (explained as HivemindError).details.hint
  }
  t.match(await hintFor('no', new Error('aborted')), /context shop.*setup root@OTHER/)
  t.notMatch(await hintFor('unknown', new Error('aborted')), /context/)
  t.notMatch(await hintFor('no'), /context/)
})

t.test('the hint names the proxy by the way of the connection, whatever the message says', async t => {
  const hintFor = async (message: string, cause: object): Promise<string> => {
    const error = new HivemindError(errorFactory(sharedErrors)('HIVE_TIMEOUT', message, { changed: 'no' }), { cause })
    return ((await explainUnreachable(error, { context: { name: 'shop' } } as AgentLocation)) as HivemindError).hint
  }
  t.match(await hintFor('no response', { proxied: true, sent: false }), /Check the proxy/)
  t.match(await hintFor('no response', { proxied: true, sent: true }), /context shop/)
  t.match(await hintFor('not through the proxy at all', { proxied: false, sent: false }), /context shop/)
})

t.test('a node that was removed is told to join again, and not to start its agent', async t => {
  const details = errorOf('HIVE_AGENT_UNREACHABLE', 'no agent answers')
  const last = { ...details, code: 'HIVE_MEMBER_CUT', message: 'd was removed' }
  const location = findAgent({ 'data-dir': t.testdir({ 'last-error.json': JSON.stringify(last) }) } as never, {})
  const explained = (await explainUnreachable(new HivemindError(details), location)) as HivemindError
  t.match(explained.details, { code: details.code, message: 'd was removed', hint: 'hivemind agent reset' })
})

t.test('a machine without a cluster is told so, and one with a stopped agent is told to start it', async t => {
  const dataDir = t.testdir({ stopped: { 'agent.json': '{}' } })
  t.match((await ran(['status', '--data-dir', join(dataDir, 'none')])).err, /belongs to no cluster.*hivemind init/s)
  t.match((await ran(['status', '--data-dir', join(dataDir, 'stopped')])).err, /hivemind agent start/)
})

t.test('a word that may be a command of a role is not just unknown while no agent answers', async t => {
  t.match(await ran(['poll', 'results', '--data-dir', directory(t)]), { exit: 2, err: /one of your roles.*no agent/ })
})

t.test('the folder of a lab is not taken for that of an agent', async t => {
  t.match((await ran(['agent', 'start', '--data-dir', t.testdir({ 'lab.json': '{}' })])).err, 'folder of a lab')
})

t.test('--timeout, which the hint names, also counts while the command of a role is looked up', async t => {
  const silent = createServer()
  const path = join(directory(t), 'agent.sock')
  t.teardown(() => silent.close().closeAllConnections())
  await once(silent.listen(path), 'listening')
  const { err } = await ran(['app', 'list', '--addr', `unix://${path}`, '--timeout', '50ms'])
  t.match(err, /no response to role-list within 50 ms/)
})
