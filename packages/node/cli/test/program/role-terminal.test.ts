/** Commands of roles that take over the terminal, such as `hivemind vm console`. */
import { PassThrough } from 'node:stream'
import { TerminalModes } from '@hivemind/command/output'
import t, { type Test } from 'tap'
import { run } from '../../src/index.ts'
import { answering, teamRole } from '../answering.ts'

const CONSOLE = {
  name: 'vm console',
  about: 'Use a console.',
  examples: [],
  ask: 'vm-locate',
  reads: true,
  columns: [],
  fields: [],
  arguments: [],
  next: { role: 'hypervisor', ask: 'console', reads: false },
  terminal: { input: 'console-input' }
}

/** Runs it against an agent whose console shows what is typed, and ends after `exit`. */
async function attach(t: Test, isTerminal: boolean) {
  const echo = new PassThrough({ objectMode: true })
  const typed: Array<{ readonly id: string; readonly text: string }> = []
  const agent = await answering({
    ...teamRole('placement', [CONSOLE]),
    'role-look': () => ({ item: { role: 'placement', ask: 'vm-locate', answer: { on: 'b', vm: 'V1' } } }),
    'role-ask': ({ params: { ask = '' }, body }) => {
      if (ask === 'console') return { lines: echo }
      const { input } = body as { readonly input: (typeof typed)[number] }
      typed.push(input)
      echo.write({ node: 'b', value: input.text })
      if (input.text.includes('exit')) echo.end()
      return { item: { role: 'hypervisor', ask, answer: null } }
    }
  })
  t.teardown(agent.close)
  echo.write({ node: 'b', value: { id: 'c1', title: 'web' } })
  const raw: boolean[] = []
  let out = ''
  let err = ''
  const stdin = Object.assign(
    new PassThrough(),
    isTerminal ? { isTTY: true, setRawMode: (on: boolean) => raw.push(on) } : {}
  )
  const ended = run(['vm', 'console', '--addr', agent.addr], {
    stdin,
    env: { HOME: '/nonexistent' },
    stop: new AbortController().signal,
    stdout: {
      write: text => {
        out += text
      },
      isTTY: isTerminal
    },
    stderr: {
      write: text => {
        err += text
      }
    }
  })
  return { stdin, typed, raw, exit: async () => ({ code: await ended, out, err }), asked: agent.asked }
}

t.test('keys go to the console as they are, also Ctrl-C, until Ctrl-]', async t => {
  const { stdin, raw, typed, exit, asked } = await attach(t, true)
  stdin.write('ls\r\u0003\u001b[31mgr\u00fcn')
  stdin.write('\u001d')
  const { code, out, err } = await exit()
  t.equal(code, 0, err)
  t.match(err, /Connected to web on b\. Disconnect with Ctrl-\]\.\n.*Left web\./s)
  t.equal(typed.map(({ text }) => text).join(''), 'ls\r\u0003\u001b[31mgr\u00fcn')
  t.match(asked.at(-1), {
    params: { name: 'hypervisor', ask: 'console-input' },
    body: { on: 'b', input: { id: 'c1' } }
  })
  t.same(raw, [true, false], 'the terminal is as it was')
  t.ok(out.includes('\u001b[0m'))
})

t.test('without a terminal, stdin and stdout are copied until the console ends', async t => {
  const { stdin, exit } = await attach(t, false)
  stdin.end(`\u001d${'x'.repeat(50_000)}exit`)
  const { code, out, err } = await exit()
  t.match({ code, err }, { code: 0, err: /web has closed the connection/ })
  t.equal(out, `\u001d${'x'.repeat(50_000)}exit`)
})

t.test('what a program changed on the terminal is undone', async t => {
  const modes = new TerminalModes()
  for (const text of ['\u001b[?1049h\u001b[?25l', 'text\u001b[?10', '00;2004h', '\u001b[?2004l']) modes.follow(text)
  t.equal(modes.undo, '\u001b[0m\u001b>\u001b[?1049l\u001b[?25h\u001b[?1000l')
})
