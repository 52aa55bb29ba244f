/** Goal: a node keeps the latest messages of each role within a limit, and nothing else. Method: a real directory. */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { logMessage } from '../../../src/roles/process/role-process.ts'
import { MessageLog } from '../../../src/roles/reach/message-log.ts'

function opened(t: Test) {
  const messages = new MessageLog(t.testdir())
  const texts = async (role = 'pages'): Promise<readonly string[]> =>
    (await messages.read({ role, count: 10_000, sinceMs: 0 })).map(({ text }) => text)
  return { messages, log: messages.beside({ info() {}, warn() {} }), texts }
}

t.test('the oldest messages give way, and the others have no gap', async t => {
  const { log, texts } = opened(t)
  const written = Array.from({ length: 1_200 }, (_, at) => String(at).padEnd(1_000))
  for (const text of written) log.info({ role: 'pages' }, text)
  const kept = await texts()
  t.ok(kept.length > 240 && kept.length < 500, `${kept.length} are kept`)
  t.strictSame(kept, written.slice(-kept.length))
})

t.test('a line that was cut spoils no other', async t => {
  const { log, texts } = opened(t)
  log.info({ role: 'pages' }, 'one')
  appendFileSync(join(t.testdirName, 'roles/.messages/pages'), '\n{"at":"20')
  log.info({ role: 'pages' }, 'two')
  t.strictSame(await texts(), ['one', 'two'])
})

t.test('the fields of a role are kept apart from the stack and the level of its message', async t => {
  const { log, messages } = opened(t)
  const fields = { isError: true, stack: 'web' }
  logMessage(log, 'pages', { type: 'log', level: 'info', message: 'one', fields })
  logMessage(log, 'pages', { type: 'log', level: 'error', message: 'two', fields, stack: 'Error: no' })
  const kept = await messages.read({ role: 'pages', count: 2, sinceMs: 0 })
  t.strictSame(
    kept.map(({ text, isError }) => [text, isError]),
    [
      ['one {"isError":true,"stack":"web"}', undefined],
      ['two {"isError":true,"stack":"web"}\n  Error: no', true]
    ]
  )
})

t.test('a path is not the name of a role', async t => {
  const { log, texts } = opened(t)
  log.info({ role: 'pages' }, 'one')
  log.info({ role: '../.messages/pages' }, 'two')
  t.strictSame([await texts(), await texts('../.messages/pages')], [['one'], []])
})
