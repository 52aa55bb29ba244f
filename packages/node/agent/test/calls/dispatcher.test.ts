/** A handler runs only for a valid call that the audit log has admitted. Method: the real dispatcher and table. */
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, nodeId } from '@hivemind/base'
import { start } from '@hivemind/control'
import t from 'tap'
import { dispatcherOf } from '../fixtures/calls.ts'

const SELF = nodeId('a')
const RESTART = { role: 'web', author: 'ann' }

function makeNode(failingStep = '') {
  const steps: string[] = []
  const step = (name: string): null => {
    steps.push(name)
    if (name === failingStep) throw new HivemindError(errorOf('HIVE_API_FORBIDDEN', `${name} failed`))
    return null
  }
  const dispatcher = dispatcherOf(
    { self: SELF, control: start() },
    { 'role-restart': () => step('handler') },
    {
      admit() {
        step('admission')
      },
      record({ event }) {
        step(event)
      }
    }
  )
  const restart = async (input: unknown, from = SELF) =>
    await dispatcher.answer('role-restart', input, from, new AbortController().signal).next()
  return { steps, restart }
}

t.test('a call is admitted, handled and recorded, in this order', async t => {
  const { steps, restart } = makeNode()
  await restart(RESTART)
  t.strictSame(steps, ['admission', 'handler', 'role-restarted'])
})

t.test('a call that the audit log does not admit changes nothing', async t => {
  const { steps, restart } = makeNode('admission')
  await t.rejects(restart(RESTART), /admission failed/)
  t.strictSame(steps, ['admission'])
})

t.test('a call that fails is not recorded as done', async t => {
  const { steps, restart } = makeNode('handler')
  await t.rejects(restart(RESTART), /handler failed/)
  t.strictSame(steps, ['admission', 'handler'])
})

t.test('neither a malformed call nor that of a stranger reaches the handler', async t => {
  const { steps, restart } = makeNode()
  await t.rejects(restart({ role: 1 }), /invalid request/)
  await t.rejects(restart(RESTART, nodeId('b')))
  t.strictSame(steps, ['role-refused'])
})
