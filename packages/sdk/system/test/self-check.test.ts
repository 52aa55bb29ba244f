/** When a server probes itself, and which failures it reports. */
import t from 'tap'
import { SelfCheck } from '../src/connect-probes.ts'

t.test('a success lasts for two rounds, and only a repeated failure is reported', async t => {
  const check = new SelfCheck()
  const results = ['', 'slow', '', 'closed', 'closed', '']
  const rounds: string[] = []
  while (results.length > 0) {
    await check.run(async () => results.shift() ?? '')
    rounds.push(check.failure)
  }
  t.strictSame(rounds, ['', '', '', '', '', '', 'closed', ''])
})
