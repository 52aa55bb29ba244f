/** Goal: an error keeps its invalid field or its losses on the way to another node. Method: examples. */
import type { ErrorDetails } from '@hivemind/base'
import t from 'tap'
import { hivemind } from '../src/generated/messages.js'
import { fromErrorDetails, toErrorDetails } from '../src/messages/error-details.ts'

t.test('an error arrives with its issue or its losses, and gains none', async t => {
  const plain: ErrorDetails = {
    code: 'HIVE_X',
    message: 'm',
    hint: '',
    exit: 2,
    status: 400,
    changed: 'no',
    retry: 'no'
  }
  const issue = { field: 'port', text: 'expected a number' }
  const losses = [
    { kind: 'opens', name: 'shop', text: 'opens the shop' },
    { kind: 'deletes', name: 'db', text: 'deletes db', remedy: 'Keep it.' }
  ] as const
  for (const error of [plain, { ...plain, issue }, { ...plain, losses }]) {
    const bytes = hivemind.ErrorDetails.encode(fromErrorDetails(error)).finish()
    t.strictSame(toErrorDetails(hivemind.ErrorDetails.decode(bytes)), error)
  }
})
