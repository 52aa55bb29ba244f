/** The lines of logs that `hivemind why` quotes. */
import t from 'tap'
import { lastErrors } from '../../src/client/commands/why.ts'

t.test('the last error of each service is chosen from the logs', async t => {
  const lines = [
    ['web', 'KeyError: cart'],
    ['db', 'FATAL:  sorry, too many clients already'],
    ['web', 'django.db.utils.OperationalError: connection failed'],
    ['web', 'GET /error.html 500'],
    ['cache', 'Ready']
  ].map(([service = '', text = ''], at) => ({ service, replica: service, time: `${at}`, text }))
  t.same(lastErrors(lines, false), [lines[2], lines[1]])
})
