/** Declared types of problems, and the commands in their steps. */
import t from 'tap'
import { defineProblem, hivemind, problemFactory, remedyText, step, withoutQuote } from '../src/problems.ts'

const problem = problemFactory({
  leak: defineProblem({
    about: ['pump'],
    impact: 'aside',
    afterMs: 5,
    meaning: 'A pump leaks.',
    severity: { rule: 'critical from ten litres', of: ({ litres }) => (litres < 10 ? 'warning' : 'critical') },
    cause: ({ litres }: { name: string; litres: number }) => `it has lost ${litres} litres`,
    remedy: ({ name }) => [step('Stop it (', hivemind`pump stop ${name}`, ').'), step('Then seal it.')]
  })
})
const ARGS = { name: 'a', litres: 10 }

t.test('a problem has the texts and traits of its declaration', async t => {
  t.strictSame(problem('leak', 'pump/a', ARGS, { since: 7, afterMs: undefined }), {
    type: 'leak',
    object: 'pump/a',
    severity: 'critical',
    cause: 'it has lost 10 litres',
    impact: 'aside',
    afterMs: 5,
    since: 7,
    remedy: 'Stop it (hivemind pump stop a). Then seal it.',
    steps: [
      { text: 'Stop it (hivemind pump stop a).', command: ['hivemind', 'pump', 'stop', 'a'] },
      { text: 'Then seal it.' }
    ]
  })
})

t.test('a wrong type, object or argument does not compile', async t => {
  // @ts-expect-error The type is misspelt.
  t.throws(() => problem('leek', 'pump/a', ARGS), TypeError)
  // @ts-expect-error The type is not about nodes.
  problem('leak', 'node/a', ARGS)
  // @ts-expect-error An argument is missing.
  problem('leak', 'pump/a', { name: 'a' })
})

t.test('a value stays within its word, and is quoted in the text', async t => {
  t.strictSame(step('Run ', hivemind`pump tag ${"a'; $&"} size=${2}`), {
    text: String.raw`Run hivemind pump tag 'a'\''; $&' size=2`,
    command: ['hivemind', 'pump', 'tag', "a'; $&", 'size=2']
  })
})

t.test('a list gives a word for each item, and repeats its option', async t => {
  t.strictSame(hivemind`stop ${['a', 'b']} --but ${[]} --on ${['c', 'd']}`, [
    'hivemind',
    'stop',
    'a',
    'b',
    '--on',
    'c',
    '--on',
    'd'
  ])
})

t.test('a value never becomes an option', async t => {
  for (const [words, expected] of [
    [hivemind`stop ${['a', '--help', 'b']} --on ${'c'} --force`, 'stop a --on c --force -- --help b'],
    [hivemind`scale ${'-h'}=1 NAME`, 'scale -- -h=1 NAME'],
    [hivemind`stop ${'--'}`, 'stop -- --'],
    [hivemind`stop --on ${['-a', 'b']} -p ${'--help'}`, 'stop --on=-a --on b -p--help'],
    [hivemind`read ${'-'} --file ${'-'} --as=${'-x'}`, 'read - --file - --as=-x'],
    [hivemind`exec ${'a'} -- ls -l ${['-a', 'b']}`, 'exec a -- ls -l -a b']
  ] as const)
    t.strictSame(words, ['hivemind', ...expected.split(' ')])
})

t.test('a mistake in a declaration is named with its type', async t => {
  const leak = defineProblem({ about: ['pump'], severity: 'info', meaning: '', cause: () => '', remedy: () => [] })
  const mistakes: ReadonlyArray<readonly [object, RegExp]> = [
    [{ remedy: () => 'Seal it.' }, /remedy of the problem type leak must return steps/],
    [{ remedy: () => ['Seal it.'] }, /remedy of the problem type leak must return steps/],
    [{ remedy: undefined }, /remedy of the problem type leak must be a function/],
    [{ cause: 'it leaks' }, /cause of the problem type leak must be a function/],
    [{ severity: undefined }, /severity of the problem type leak must be critical/]
  ]
  for (const [fields, error] of mistakes)
    t.throws(() => problemFactory({ leak: { ...leak, ...fields } })('leak', 'pump/a', {}), error)
  t.throws(() => problem('leek' as 'leak', 'pump/a', ARGS), /leek is not declared; expected one of: leak/)
})

t.test('sentences without final punctuation do not run together', async t => {
  t.equal(
    remedyText(['Stop it', 'and wait', 'Seal it.', 'Start it'].map(text => step(text))),
    'Stop it and wait. Seal it. Start it'
  )
})

t.test('an effect without its quote does not end in a bare name', async t => {
  t.equal(withoutQuote('none works: a hangs; b: it exits', 'replica b: it exits'), 'none works: a hangs')
  t.equal(withoutQuote('it fails: EIO', 'it is full'), 'it fails: EIO')
})
