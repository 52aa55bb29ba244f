/** The clients of the shipped roles fit the commands that they change and extend. */
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import t from 'tap'
import { ROLE_CLIENTS } from '../../src/generated/role-clients.ts'
import { commandOf } from '../../src/role-commands/commands.ts'

t.test('exactly one role extends each command that needs a single implementation', async t => {
  for (const point of ['node drain', 'agent stop --guests', 'backup verify --app', 'backup restore'] as const)
    t.type(await ROLE_CLIENTS.soleExtensionOf(point), 'function', point)
})

t.test('all overrides match the asks of declared commands', async t => {
  const overridden = SHIPPED_ROLES.flatMap(({ name: role, commands }) =>
    commands
      .filter(({ ask }) => ROLE_CLIENTS.overrideOf(role, ask) !== undefined)
      .map(command => commandOf(role, command))
  )
  t.same(overridden.map(({ name }) => name).sort(), [
    'image import',
    'image pull',
    'scale budget',
    'shadow start',
    'user enable',
    'user import',
    'user quota',
    'user usage',
    'volume discard'
  ])
  t.ok(overridden.find(({ name }) => name === 'shadow start')?.options['yes'], 'a risky flag brings --yes')
})
