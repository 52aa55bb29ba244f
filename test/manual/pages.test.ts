import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { parse } from 'yaml'
import { patternOf, stepsOf } from '../rig/fixtures/manual-page.ts'
import { SESSIONS } from './sessions.ts'

const block = (opening: string, ...lines: readonly string[]): string =>
  [`\`\`\`${opening}`, ...lines, '```\n'].join('\n')

t.test('every how-to page is in a session', async t => {
  const index = readFileSync(join(import.meta.dirname, '../../docs/README.md'), 'utf8')
  const listed = [...(/## How-to(.*?)\n## /s.exec(index)?.[1] ?? '').matchAll(/\((\S+\.md)\)/g)]
  const typed = Object.values(SESSIONS).flat(2)
  t.ok(listed.length > 30)
  t.same(
    listed.map(([, name]) => `docs/${name}`).filter(page => !typed.includes(page)),
    []
  )
})

t.test('each command of the workflow for GitHub Actions is also typed on its page', async t => {
  const page = readFileSync(join(import.meta.dirname, '../../docs/how-to/previews.md'), 'utf8')
  const commands = [...page.matchAll(/ run: (hivemind .*)/g)].map(([, command = '']) => command)
  const typed = stepsOf(page).flatMap(step => (step.type === 'commands' ? step.code.split('\n') : []))
  t.ok(commands.length >= 4)
  t.same(
    commands.filter(command => !typed.includes(command)),
    []
  )
})

t.test('the workflow checks its download, and gives the token only to the steps that need it', async t => {
  const page = readFileSync(join(import.meta.dirname, '../../docs/how-to/previews.md'), 'utf8')
  const { jobs, ...shared } = parse(/```yaml\n(name: deploy\n.*?)```/s.exec(page)?.[1] ?? '')
  const hasSecret = (part: object): boolean => JSON.stringify(part).includes('secrets.')
  for (const { steps, ...job } of Object.values<{ readonly steps: ReadonlyArray<{ readonly run?: string }> }>(jobs)) {
    t.notOk(hasSecret([shared, job]))
    t.strictSame(
      steps.filter(hasSecret),
      steps.filter(({ run }) => run?.includes('--context'))
    )
    t.match(steps.map(({ run }) => run).join('\n'), /^curl .*\n.*sha256sum --check\nnpm install /m)
  }
})

t.test('commands go to the machine that their block or their comment names', async t => {
  t.same(stepsOf(`${block('sh', 'one \\', '  more', 'two   # on b')}\n<!-- on b, c -->\n${block('sh', 'three')}`), [
    { type: 'commands', machine: 'a', code: 'one \\\n  more' },
    { type: 'commands', machine: 'b', code: 'two   # on b' },
    { type: 'commands', machine: 'b', code: 'three' },
    { type: 'commands', machine: 'c', code: 'three' }
  ])
})

t.test('a block is skipped only with a reason', async t => {
  t.same(stepsOf(`<!-- not run: needs NFS -->\n${block('sh', 'mount')}`), [])
  t.throws(() => stepsOf(`<!-- not run -->\n${block('sh', 'mount')}`), /unknown mark/)
})

t.test('expected output is text, apart from dots and the width of columns', async t => {
  t.match('web   (3/3)  up 5 s', patternOf('web (3/3) ... s'))
  t.notMatch('version 1x', patternOf('version 1.'))
})
