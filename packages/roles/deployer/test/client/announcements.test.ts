/** Goal: the warnings of an order come by weight, with at most one question, and `--yes` accepts no loss. */
import { PassThrough } from 'node:stream'
import { lossId } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import type { Consequence, Plan } from '@hivemind/contracts'
import t from 'tap'
import { announcePlan, consentFor } from '../../src/client/cluster/announcements.ts'
import { lossesOfOldPlan } from '../../src/client/cluster/previous.ts'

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
    progress: { print, clear() {} },
    accepted: new Set()
  } as unknown as Context
  const lists = ['losses', 'announcements', 'warnings'].map(field => [
    field,
    consequences.filter(one => one.field === field).map(({ text }) => text)
  ])
  const plan: Plan = { app: 'shop', refusals: [], consequences, ...Object.fromEntries(lists) }
  const losses = consequences.flatMap(({ loss, text }) => (loss ? { ...loss, text } : []))
  const end = await announcePlan(context, plan, { ...consentFor(`app-${verb}`, plan, yes), losses }).then(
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

t.test('a loss is the one question at a terminal, and refuses a script even with --yes', async t => {
  const loss = { kind: 'opens', name: 'shop.test' } as const
  const opening: Consequence = { kind: 'opens', field: 'announcements', text: 'removes the password', loss }
  t.strictSame(await announced('apply', [opening, PAUSE], false, true), ['HIVE_LOSS_REFUSED'])
  t.match(await announced('apply', [opening, PAUSE, LOSS], true), [
    'warning: this deletes the uploads',
    'warning: this interrupts shop/db',
    'This would lose something:',
    /^opens:shop.test +.*removes the password/,
    'Go on?',
    'HIVE_LOSS_REFUSED'
  ])
})

t.test('the losses in a plan of release 0.1.8 get the names of today', async t => {
  const plan = {
    app: 'shop',
    changed: true,
    refusals: [],
    announcements: [
      'removes the password and the allow list of shop.test/, which opens it to everybody',
      'allows access to shop.test/admin with either the password or an allowed address, which opens it to everybody',
      'opens tcp:9090 to 10.0.0.0/8, beyond its current allow list',
      'restores the earlier users and passwords of staff.test/, including any removed since',
      'blocks all access to these routes until the file sets "auth: SECRET" or "auth: false": a.test/',
      'interrupts shop/db, which stops before it starts again'
    ],
    warnings: ['backups of these volumes stop, because the file no longer gives them a schedule: db, files'],
    notes: ['these volumes lose their standby: db']
  } as unknown as Plan
  const idsOf = async (given: Plan) => (await lossesOfOldPlan({} as Context, given)).map(lossId)
  t.strictSame(await idsOf(plan), [
    'opens:shop.test',
    'opens:shop.test/admin',
    'opens:tcp:9090',
    'opens:staff.test',
    'unprotects:shop/db',
    'unprotects:shop/files',
    'unprotects:shop/db/standby'
  ])
  t.strictSame(await idsOf({ ...plan, refusesLosses: true }), [])
})
