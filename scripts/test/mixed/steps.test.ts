/** Goal: the steps of a mixed run can be printed and taken again, and its lists and planted bugs stay up to date. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { PLANTED_BUGS } from '../../../test/torture/mixed/planted.ts'
import { commandIn, confirmedWords } from '../../../test/torture/mixed/recovery.ts'
import { drawRounds, FAULT_NAMES, type FaultName, parseSteps, type Step } from '../../../test/torture/mixed/steps.ts'
import { mismatch, pathOf } from '../../mutants/mutant.ts'

const root = join(import.meta.dirname, '../../..')
const read = (path: string): string => readFileSync(join(root, path), 'utf8')

function drawn(seed: number, faults: readonly FaultName[] = FAULT_NAMES): readonly Step[] {
  const rounds = drawRounds(seed, faults)
  return Array.from({ length: 200 }, () => rounds.next().value).flat()
}

const namesIn = (steps: readonly Step[]): readonly string[] =>
  [...new Set(steps.map(step => ('name' in step ? step.name : step.type)))].sort()

t.test('the printed steps of a seed are the same steps again', async t => {
  const printed = drawn(1)
    .map(({ text }) => ` ${text} # why\n`)
    .join('\n')
  t.equal(JSON.stringify(parseSteps(printed)), JSON.stringify(drawn(1)))
  t.not(JSON.stringify(drawn(1)), JSON.stringify(drawn(2)))
})

t.test('a seed has up to two faults at a time', async t => {
  let active = 0
  const counts = drawn(3).map(({ type }) => {
    active += Number(type === 'fault') - Number(type === 'heal')
    return active
  })
  t.strictSame([...new Set(counts)].sort(), [0, 1, 2])
})

t.test('the fixed lists have every command and fault that a seed draws', async t => {
  const lists = globSync('test/torture/mixed/lists/*.txt', { cwd: root })
  t.strictSame(namesIn(lists.flatMap(path => parseSteps(read(path)))), namesIn(drawn(4)))
})

t.test('a calm run has only ordinary commands', async t => {
  t.strictSame(namesIn(drawn(5, [])), [
    'apply',
    'backup',
    'close',
    'configure',
    'drain',
    'during',
    'notices',
    'pause',
    'restart',
    'restart-agent',
    'rollback',
    'scale',
    'settle',
    'undrain',
    'variable',
    'wait'
  ])
})

t.test('a line that is no step is refused', async t => {
  for (const line of ['apply', 'scale 0', 'fault kill', 'fault kill d', 'fault repository a', 'wait 5 &', 'toString'])
    t.throws(() => parseSteps(`settle\n${line}`), { message: `"${line}" is no step` })
})

t.test('the operator takes the last command of a remedy that changes something and has no placeholder', async t => {
  t.equal(commandIn('See them (hivemind vm disks). Delete them: hivemind vm discard 01K7AB'), 'vm discard 01K7AB')
  t.equal(commandIn('See why (hivemind member why c). Or: hivemind cp replace c NEW'), undefined)
  t.equal(commandIn('Free some space.'), undefined)
})

t.test('the operator confirms each command that can ask, unless it gives up a node', async t => {
  const asking = [
    'volume discard 01K7AB --node a',
    'volume promote shop_data',
    'volume restore shop_data',
    'app restore shop',
    'resource remove certificate/shop',
    'epoch bump',
    'apply -f compose.yaml'
  ]
  for (const line of asking) t.equal((await confirmedWords(line)).join(' '), `${line} --yes`)
  for (const line of ['task retry T1', 'app restore shop --yes', 'node remove c', 'agent reset'])
    t.equal((await confirmedWords(line)).join(' '), line)
})

t.test('each law has a planted bug that fits the source', async t => {
  t.strictSame(
    PLANTED_BUGS.map(({ law }) => law),
    [1, 2, 3, 4, 5, 6, 7]
  )
  for (const bug of PLANTED_BUGS) {
    t.equal(mismatch(bug, read(pathOf(bug))), null)
    t.equal(parseSteps(bug.steps.join('\n')).length, bug.steps.length)
  }
})
