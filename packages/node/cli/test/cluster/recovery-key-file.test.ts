/** `secret rotate --recovery-key-file` against a mock agent: no key that the cluster may use is ever lost. */
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { type Answers, problem } from '../answering.ts'
import { directory } from '../directory.ts'
import { withAgent } from '../with-agent.ts'

const rotate = async (t: Test, file: string, answer: NonNullable<Answers['secret-rotate']>, ...words: string[]) =>
  await withAgent(t, { 'secret-rotate': answer }, ['secret', 'rotate', '--recovery-key-file', file, ...words])

for (const form of ['table', 'json'])
  t.test(`the key is in the file before the request is sent, and is not in the ${form} output`, async t => {
    const file = join(directory(t), 'recovery.key')
    const { exit, out, err } = await rotate(
      t,
      file,
      ({ body }) => {
        const { recoveryKey } = body as { recoveryKey: string }
        t.equal(readFileSync(file, 'utf8'), `${recoveryKey}\n`)
        return { item: { index: 9, secrets: 0, unreadable: [], left: [], recoveryKey } }
      },
      '-o',
      form
    )
    t.strictSame([exit, statSync(file).mode & 0o777], [0, 0o600])
    t.notMatch(out + err, 'hmr_')
  })

t.test('a file that exists stays as it is, and nothing is rotated', async t => {
  const file = join(directory(t), 'recovery.key')
  writeFileSync(file, 'earlier')
  const { exit, err, asked } = await rotate(t, file, () => ({ problem: problem() }))
  t.strictSame([exit, readFileSync(file, 'utf8')], [2, 'earlier'])
  t.match(err, 'may hold an earlier recovery key')
  t.notOk(asked.some(({ route }) => route === 'secret-rotate'))
})

t.test('the file is deleted only if nothing has changed', async t => {
  for (const [changed, stays] of [
    ['no', false],
    ['unknown', true]
  ] as const) {
    const file = join(directory(t), 'recovery.key')
    const { err } = await rotate(t, file, () => ({ problem: problem({ changed, retry: 'no' }) }))
    t.equal(existsSync(file), stays, changed)
    t.equal(err.includes(`the new recovery key in ${file}`), stays)
  }
})

t.test('nothing is rotated if stdout cannot take the key', async t => {
  for (const form of ['table', 'json']) {
    const answers = { 'secret-rotate': () => ({ problem: problem() }) }
    const { exit, err, asked } = await withAgent(t, answers, ['secret', 'rotate', '-o', form], { isFull: true })
    t.match([exit, err], [1, /cannot write to stdout: ENOSPC/])
    t.notOk(asked.some(({ route }) => route === 'secret-rotate'))
  }
})
