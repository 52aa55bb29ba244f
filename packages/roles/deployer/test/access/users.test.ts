/** Goal: balancers get the hashes that `auth` names, and nothing else of an application. */
import { type Plan, ROUTE_ACCESS, RUNTIME_OPTIONS } from '@hivemind/contracts'
import { defineAsk, type Role } from '@hivemind/role'
import t from 'tap'
import * as z from 'zod'
import { REVISION } from '../../src/kinds.ts'
import type { OrderContext } from '../../src/orders/order.ts'
import { UserSecrets } from '../../src/orders/user-secrets.ts'
import { usersSecretName } from '../../src/state/names.ts'
import { ADMIN, compiled, Deployer, imageOf, OPERATOR } from '../deployer.ts'

const lineOf = (user: string): string => `${user}:$6$salt$${'x'.repeat(86)}\n`

async function apply(deployer: Deployer, users: string): Promise<Plan> {
  const { name, services } = compiled({ web: { routes: [{ host: 'a.test', port: 80, auth: 'staff' }] } })
  const part = { environment: { KEY: 'private' }, secrets: { staff: btoa(users) } }
  const application = { name, services: services.map(one => ({ ...one, private: part })) }
  deployer.upload(imageOf('v1'))
  const { version } = await deployer.plan({ web: {} })
  return (await deployer.role.ask('app-apply', { application, version }, OPERATOR)) as Plan
}

function upgraded(deployer = new Deployer()): Deployer {
  deployer.role.apply({ capabilities: [RUNTIME_OPTIONS, ROUTE_ACCESS] })
  return deployer
}

t.test('auth is refused before the upgrade is finished, and with a password in place of a hash', async t => {
  const earlier = new Deployer()
  earlier.role.apply({ capabilities: [RUNTIME_OPTIONS] })
  await t.rejects(apply(earlier, lineOf('ann')), /does not support auth.*upgrade finish/)
  await t.rejects(apply(upgraded(), 'ann:hunter2'), /^(?!.*hunter2).*staff of auth: line 1: expected NAME:HASH/)
})

t.test('the copy follows the users of the release, also after a failed one or its own removal', async t => {
  const users = new UserSecrets()
  const written = [] as unknown[]
  const copy = defineAsk(z.object({}), async (_, context: OrderContext) => {
    await users.write({
      ...context,
      async writeSecret(...input) {
        written.push(input)
        await context.writeSecret(...input)
      }
    })
    return {}
  })
  const deployer = upgraded(new Deployer(role => ({ ...role, asks: { ...role.asks, copy } }) as Role))
  const pass = async () => await deployer.role.ask('copy', {}, ADMIN)
  for (const [user, outcome] of [
    ['ann', 'succeeded'],
    ['bob', 'rolled-back']
  ] as const) {
    await apply(deployer, `# a comment\n${lineOf(user)}`)
    await pass()
    deployer.end(outcome)
    await pass()
  }
  const name = usersSecretName('shop', 'staff')
  deployer.role.setSecret(name, null)
  await pass()
  t.strictSame(
    written,
    ['ann', 'bob', 'ann', 'ann'].map(user => [name, lineOf(user), ['nginx']])
  )
})

const costlyLine = (user: string): string => `${user}:$2y$12$${user.padEnd(53, 'x')}\n`

t.test('a new costly hash is refused, and changes nothing', async t => {
  const deployer = upgraded()
  await t.rejects(apply(deployer, lineOf('ann') + costlyLine('bob')), /staff of auth: .*user number 2 .*bcrypt cost 10/)
  t.strictSame(deployer.names(REVISION.name), [])
})

t.test('a stored costly hash can be applied again and outlasts a restart, but admits no second one', async t => {
  const deployer = upgraded()
  await apply(deployer, lineOf('ann'))
  deployer.end('succeeded')
  // Release 0.1.5 stored hashes of any cost.
  const { secret } = REVISION.schema.parse(deployer.rows(REVISION.name)[0]?.definition)
  deployer.role.setSecret(secret, JSON.stringify({ environment: {}, secrets: { staff: btoa(costlyLine('ann')) } }))

  await t.rejects(apply(deployer, costlyLine('ann') + costlyLine('bob')), /user number 2 is so costly/)
  t.ok((await apply(deployer, costlyLine('ann') + lineOf('bob'))).changed)
  deployer.end('succeeded')
  t.ok((await deployer.order('restart')).changed)
})

t.test('the users of a removed application do not return with one that takes its name at once', async t => {
  const deployer = upgraded()
  const auth = usersSecretName('shop', 'staff')
  const open = { web: { routes: [{ host: 'a.test', port: 80 }] } }
  await apply(deployer, lineOf('ann'))
  deployer.role.setSecret(auth, lineOf('ann'))
  deployer.put('hivemind-route-access', 'a.test', { app: 'shop', auth, allow: [], directives: [] })
  deployer.put('hivemind-app', 'shop', null)

  await deployer.deploy(open)
  t.notMatch(deployer.role.secrets.join(), auth)
  deployer.role.apply({ resources: deployer.role.resources.map((row, createdIndex) => ({ ...row, createdIndex })) })
  t.match((await deployer.plan({ web: { ...open.web, content: 'v2' } })).announcements, [/^blocks all access/])
  deployer.put('route', 'a.test', { host: 'a.test', auth }, { 'hivemind-app': 'shop' })
  await deployer.prune()
  t.strictSame(deployer.names(REVISION.name), ['shop.web.2'])
})
