/**
 * Goal: the agent has the outcome of the work in hand when a role says that it has stopped. The agent kills the process
 * at that word, and would repeat an event or a task whose outcome comes later.
 * Method: a real role process, whose work ends when the test has revoked it.
 */
import { EventEmitter, once } from 'node:events'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { RoleProcess } from '../../../src/roles/process/role-process.ts'

const SOURCE = `
import { once } from 'node:events'
import { defineEvent, defineRole } from '@hivemind/role'
import { z } from 'zod'
let stopped
async function work(_input, { report }) {
  report('working')
  await stopped
}
export const role = defineRole({
  name: 'mailer', version: '1.0.0', holders: 'every',
  reconcile(_view, { signal }) { stopped = once(signal, 'abort') },
  actions: { send: { input: z.object({}), run: work } },
  consumes: { welcome: { events: [defineEvent('signed-up', {})], each: work } }
})`

const events = [{ type: 'signed-up', payload: {}, index: 2, position: '2' }] as never
const WORK = [
  ['consumed', { type: 'consume', call: { type: 'apply', consumer: 'welcome', lineage: '0', events } }],
  ['acted', { type: 'act', id: 1, task: 'one', attempt: 1, action: 'send', input: {} }]
] as const

for (const [answer, request] of WORK) {
  t.test(`${answer} arrives before revoked`, async t => {
    const directory = t.testdir({ 'index.mjs': SOURCE })
    const messages = new EventEmitter()
    const types: string[] = []
    const role = new RoleProcess({
      role: 'mailer',
      main: fileURLToPath(import.meta.resolve('@hivemind/role/bundled')),
      directory,
      account: null,
      log: { info() {}, warn() {} } as never,
      received(message) {
        types.push(message.type)
        messages.emit(message.type === 'unfit' ? 'error' : message.type, message)
      },
      exited() {}
    })
    t.teardown(() => role.kill('the test is over'))
    role.send({ type: 'begin', path: directory, self: { id: 'a', name: 'a' }, config: {} })
    await once(messages, 'hello')
    role.renewLease(Infinity)
    role.send({ type: 'now', index: 1, fence: 1, degraded: false })
    await once(messages, 'reconciled')
    role.send(request)
    await once(messages, 'report')
    role.revoke('updating')
    await Promise.all([once(messages, answer), once(messages, 'revoked')])
    t.strictSame(types.slice(-2), [answer, 'revoked'])
  })
}
