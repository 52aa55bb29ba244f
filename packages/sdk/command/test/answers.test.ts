/** The last line of a role's dry run. */
import t from 'tap'
import { answerTextOf } from '../src/roles/answer-text.ts'
import { showAnswer } from '../src/roles/answers.ts'

async function verdictOn(answer: unknown, columns = ['name', 'problem']): Promise<string> {
  const lines: string[] = []
  const context = { output: { form: 'table', show: () => {}, write: (line: string) => lines.push(line) } }
  const reply = { reply: { item: { answer }, meta: {} } }
  const text = answerTextOf({ name: 'certificate import', columns, problems: 'refused' })
  await showAnswer(context as never, reply as never, { dryRun: true }, text)
  return lines.join('')
}

t.test('a dry run says "valid" unless it shows a problem', async t => {
  for (const verdict of [await verdictOn({ problem: '', refused: [] }), await verdictOn({ problem: 'old' }, ['name'])])
    t.equal(verdict, 'valid (dry run: nothing was changed)\n')
  for (const answer of [{ problem: 'no chain' }, [{ problem: '' }, { problem: 'no chain' }], { refused: ['line 2'] }])
    t.equal(await verdictOn(answer), 'see the problems above (dry run: nothing was changed)\n')
})
