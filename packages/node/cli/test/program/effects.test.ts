/** Every command of the table is classified, and one that is not repeatable is never advised to be repeated. */
import { type ErrorDetails, sharedErrors } from '@hivemind/base'
import { errors } from '@hivemind/command'
import t from 'tap'
import { loadAll } from '../../src/program/catalogue.ts'
import { effectOf, NOT_REPEATABLE, onlyReads, REPEATABLE } from '../../src/program/effects.ts'
import { withSafeAdvice } from '../../src/program/retry-advice.ts'
import { checkOperands } from '../../src/program/run.ts'

const commands = await loadAll()
const NO_ADVICE = { exactRetry: null, ownHint: null }
const TIMEOUT: ErrorDetails = { ...sharedErrors.HIVE_TIMEOUT, code: 'HIVE_TIMEOUT', message: 'no answer' }

t.test('every command that changes something is listed once, as repeatable or not', async t => {
  const changing = commands.filter(command => !onlyReads(command)).map(({ name }) => name)
  t.strictSame([...REPEATABLE, ...Object.keys(NOT_REPEATABLE)].sort(), changing.sort())
})

t.test('the command that shows an outcome exists, only reads, and has the operands that it needs', async t => {
  for (const [name, check] of Object.entries(NOT_REPEATABLE)) {
    if (check === null) continue
    const [noun, verb, ...rest] = check.split(' ')
    const shown = commands.find(one => one.name === `${noun} ${verb}`)
    t.ok(shown && onlyReads(shown), `${name}: ${check}`)
    const operands = rest.filter(word => !word.startsWith('-'))
    if (shown) checkOperands(shown, operands)
  }
})

t.test('no standard hint advises a second run of a command that is not repeatable', async t => {
  const standard = Object.entries({ ...sharedErrors, ...errors }).map(
    ([code, row]) => ({ ...row, code, message: '', changed: 'unknown' }) as ErrorDetails
  )
  for (const command of commands.filter(({ name }) => name in NOT_REPEATABLE)) {
    const advice = standard.map(error => withSafeAdvice(error, effectOf(command, ['x']), NO_ADVICE, []))
    const unsafe = advice.filter(({ retry, hint }) => retry === 'yes' || /again|repeat/i.test(hint))
    t.strictSame(unsafe, [], command.name)
  }
})

t.test("a new command, and a team's command with a shipped name, are not repeatable", async t => {
  const [routeAdd] = commands.filter(({ name }) => name === 'route add')
  t.match(effectOf({ ...routeAdd!, name: 'route new' }, []), { needsCurrentState: true, isRepeatable: false })
  t.equal(effectOf({ ...routeAdd!, isOfTeam: true }, []).isRepeatable, false)
  t.equal(withSafeAdvice(TIMEOUT, effectOf(routeAdd!, []), NO_ADVICE, []), TIMEOUT)
})

t.test('the options of an exact retry come before the operands that follow --', async t => {
  const effect = { needsCurrentState: true, isRepeatable: false }
  const advice = { ...NO_ADVICE, exactRetry: ['--id', 'T1'] }
  const { hint } = withSafeAdvice(TIMEOUT, effect, advice, ['task', 'run', '-i', '{"a": 1}', '--', 'pay', 'all'])
  t.match(hint, /: hivemind task run -i '\{"a": 1\}' --id T1 -- pay all$/)
})
