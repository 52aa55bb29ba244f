/** Goal: a revocation lists what that token has left in applications, and nothing of others. */
import t from 'tap'
import { leftoversIn } from '../../src/client/cluster/leftovers.ts'
import { ADMIN, Deployer } from '../deployer.ts'

const CI = { asker: { permission: 'operator' }, author: 'token:ci@a' } as const

const commandsFor = ({ role }: Deployer, actor: string, entered: readonly string[] = []): string[] =>
  leftoversIn(role.resources, { actor, entered, images: [] }).map(({ command }) => command)

t.test('a release counts after somebody else has applied, and only for its own author', async t => {
  const deployer = new Deployer().finishUpgrade()
  await deployer.deploy({ web: {} }, CI)
  await deployer.deploy({ web: { environment: { A: '1' } } }, ADMIN)
  t.strictSame(commandsFor(deployer, 'token:ci'), ['hivemind apply --pull -p shop'])
  t.strictSame(commandsFor(deployer, 'token:c'), [])
})

t.test('a rollout of the token is ended first', async t => {
  const deployer = new Deployer().finishUpgrade()
  await deployer.deploy({ web: {} }, ADMIN)
  await deployer.apply({ web: { content: 'v2' } }, {}, CI)
  t.strictSame(commandsFor(deployer, 'token:ci'), ['hivemind app rollback shop', 'hivemind apply --pull -p shop'])
})

t.test('variables count before the first apply, until somebody else sets them', async t => {
  const deployer = new Deployer().finishUpgrade()
  await deployer.order(
    'env-set',
    {
      variables: [
        { name: 'A', value: '1' },
        { name: 'B', value: '1' }
      ]
    },
    CI
  )
  await deployer.order('env-set', { variables: [{ name: 'A', value: '2' }] }, ADMIN)
  t.strictSame(commandsFor(deployer, 'token:ci'), ['hivemind app env unset shop B'])
})

t.test('a variable that a file may require gets a new value if it cannot be unset', async t => {
  const deployer = new Deployer().finishUpgrade()
  await deployer.order(
    'env-set',
    {
      variables: [
        { name: 'A', value: '1' },
        { name: 'B', value: '1' }
      ]
    },
    CI
  )
  await deployer.apply({ web: {} }, { templating: { templates: {}, stored: ['A', 'B'], lackingDotEnv: [] } }, ADMIN)
  t.strictSame(
    commandsFor(deployer, 'token:ci'),
    ['A', 'B'].map(name => `hivemind app env unset shop ${name} || hivemind app env set shop ${name}`)
  )
})

t.test('only the applications that the token could enter need a restart', async t => {
  const deployer = new Deployer().finishUpgrade()
  for (const app of ['shop', 'blog']) await deployer.deploy({ web: {} }, ADMIN, app)
  t.strictSame(commandsFor(deployer, 'token:ci', ['sh*']), ['hivemind app restart shop'])
})

t.test('the name of a variable becomes neither an option nor a pattern of the shell', async t => {
  const deployer = new Deployer().finishUpgrade()
  await deployer.order('env-set', { variables: ['--help', 'A[0]'].map(name => ({ name, value: '1' })) }, CI)
  t.strictSame(commandsFor(deployer, 'token:ci'), ["hivemind app env unset shop -- --help 'A[0]'"])
})
