/** The clients of the shipped roles fit the commands that they change and extend. */
import t from 'tap'
import { ROLE_CLIENTS } from '../../src/generated/role-clients.ts'
import { loadAll } from '../../src/index.ts'

t.test('exactly one role extends each command that needs a single implementation', async t => {
  for (const point of ['node drain --dry-run', 'agent stop --guests', 'backup verify --app', 'backup restore'] as const)
    t.type(await ROLE_CLIENTS.soleExtensionOf(point), 'function', point)
})

t.test('the overrides that guard images and shadows match the names of declared commands', async t => {
  const overridden = (await loadAll()).filter(({ name }) => ROLE_CLIENTS.overrideOf(name) !== undefined)
  t.same(overridden.map(({ name }) => name).sort(), ['image import', 'image pull', 'shadow start'])
  t.ok(overridden.find(({ name }) => name === 'shadow start')?.options['yes'], 'a risky flag brings --yes')
})
