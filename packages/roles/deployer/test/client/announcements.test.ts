/** Goal: the warnings of an order come by weight, with at most one question, and only `app stop` refuses a script. */
import { PassThrough } from 'node:stream'
import type { Context } from '@hivemind/command'
import type { Consequence, Plan } from '@hivemind/contracts'
import t from 'tap'
import { announcePlan, consentFor } from '../../src/client/cluster/announcements.ts'

const PAUSE: Consequence = { kind: 'interrupts', field: 'announcements', text: 'interrupts shop/db' }
const OPENING: Consequence = { kind: 'opens', field: 'warnings', text: 'operators will be able to read' }
const DOUBT: Consequence = { kind: 'warning', field: 'warnings', text: 'KEY has no value' }
const LOSS: Consequence = { kind: 'deletes', field: 'losses', text: 'the uploads' }

/** @returns what is printed, and then how it ends. The user at the terminal answers no. */
async function announced(verb: string, consequences: Consequence[], isTTY: boolean, yes = false): Promise<string[]> {
  const lines: string[] = []
  const print = (line: string): number => lines.push(line.trim())
  const stdin = Object.assign(new PassThrough(), { isTTY })
  const stderr = Object.assign(new PassThrough(), { isTTY })
  stdin.write('n\n')
  const context = {
    io: { stdin, stderr },
    output: { form: 'table', style: {}, write: print },
    progress: { print, clear() {} }
  } as unknown as Context
  const lists = ['losses', 'announcements', 'warnings'].map(field => [
    field,
    consequences.filter(one => one.field === field).map(({ text }) => text)
  ])
  const plan: Plan = { app: 'shop', refusals: [], consequences, ...Object.fromEntries(lists) }
  const end = await announcePlan(context, plan, consentFor(`app-${verb}`, plan, yes)).then(
    () => 'goes on',
    error => error.details.code
  )
  return [...lines, end]
}

t.test('the heaviest warning comes first, and the one question last', async t => {
  t.strictSame(await announced('apply', [DOUBT, PAUSE, OPENING, LOSS], true), [
    'warning: this deletes the uploads',
    'warning: operators will be able to read',
    'warning: this interrupts shop/db',
    'warning: KEY has no value',
    'This will delete that data of shop.',
    'HIVE_CLI_UNCONFIRMED'
  ])
})

t.test('a user is asked about what the command takes away, except for the pause of a restart', async t => {
  for (const [verb, consequence, isAsked] of [
    ['apply', OPENING, true],
    ['apply', PAUSE, true],
    ['apply', DOUBT, false],
    ['restart', PAUSE, false],
    ['restart', OPENING, true]
  ] as const)
    t.equal((await announced(verb, [consequence], true)).includes('Go on?'), isAsked, verb)
})

t.test('a script needs --yes only to stop a replica that has reported files', async t => {
  const reported = { ...LOSS, isReported: true } as const
  t.equal((await announced('stop', [reported], false)).at(-1), 'HIVE_CLI_UNCONFIRMED')
  t.equal((await announced('stop', [reported], false, true)).at(-1), 'goes on')
  t.equal((await announced('stop', [LOSS], false)).at(-1), 'goes on')
  for (const verb of ['apply', 'scale', 'restart'])
    t.equal((await announced(verb, [reported], false)).at(-1), 'goes on')
})
