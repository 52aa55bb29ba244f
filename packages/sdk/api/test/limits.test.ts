import { LIMITS } from '@hivemind/base'
import t from 'tap'
import { API_LIMITS } from '../src/internal.ts'

t.test('a session remembers the results of all events that a client can have in flight', async t => {
  t.ok(API_LIMITS.sequenceWindow <= LIMITS.sessionAnswersMax)
  t.ok(API_LIMITS.batchEventsMax <= API_LIMITS.sequenceWindow)
})
