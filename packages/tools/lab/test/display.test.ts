/** Goal: no command that `role dev` prints reaches the user's real cluster, and quoted values stay as they are. */
import type { ErrorDetails } from '@hivemind/base'
import t from 'tap'
import { Display } from '../src/role-dev/display.ts'

const refusal = (message: string, hint: string): ErrorDetails => ({ code: 'HIVE_ROLE_KIND', message, hint }) as never

function started(): { readonly display: Display; readonly lines: readonly string[] } {
  const lines: string[] = []
  const display = new Display({
    io: { env: {} },
    output: { form: 'table', show: ({ text }: { text: () => string }) => lines.push(text()) },
    progress: { hint() {}, error: ({ message, hint }: ErrorDetails) => lines.push(message, hint) }
  } as never)
  display.started('/lab', null)
  lines.length = 0
  return { display, lines }
}

t.test('messages, reports and refusals name the cluster of role dev', async t => {
  const { display, lines } = started()
  const text = "it can't be read; run hivemind resource change, if that's right"
  display.notice({ type: 'message', role: 'r', message: { at: '', level: 'info', text } })
  display.notice({ type: 'report', role: 'r', text })
  display.refused(refusal(text, 'hivemind kind show'))
  t.equal(lines.length, 4)
  for (const line of lines) t.match(line, /hivemind --data-dir \/lab (resource change|kind show)/)
})

t.test('quoted text stays as it is', async t => {
  const { display, lines } = started()
  const quoted = String.raw`-d '{"a":"it'\''s hivemind x"}' {"b":"\" hivemind y"} 'or hivemind z'`
  display.refused(refusal('', `Run: hivemind a ${quoted} && hivemind b`))
  t.equal(lines[1], `Run: hivemind --data-dir /lab a ${quoted} && hivemind --data-dir /lab b`)
})
