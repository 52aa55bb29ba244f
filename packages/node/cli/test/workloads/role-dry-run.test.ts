/** The last line of a dry run of a role's command. */
import { join } from 'node:path'
import t from 'tap'
import type { Answers } from '../answering.ts'
import { withAgent } from '../with-agent.ts'

t.test('a dry run does not call a certificate without its chain valid', async t => {
  const file = join(t.testdir({ 'shop.pem': 'text' }), 'shop.pem')
  const answer = { name: 'shop.test', state: 'chain missing' }
  const answers: Answers = {
    'role-ask': () => ({ item: { role: 'certificates', ask: 'certificate-import', answer } })
  }
  const { exit, out, err } = await withAgent(t, answers, ['certificate', 'import', file, '--dry-run'])
  t.equal(exit, 0, err)
  t.match(out, /chain missing.*\n\(dry run: nothing was changed\)\n$/)
})
