/** Goal: an operator deploys, and gains nothing on a node by any order. */
import t from 'tap'
import { ADMIN, compiled, Deployer, imageOf, OPERATOR } from '../deployer.ts'

const PRIVILEGED = { web: {}, agent: { rights: { privileged: true } } }
const ONLY_ADMIN = /only an admin may change shop: agent has all privileges/

t.test('each right over a node needs an admin, and the plan says so', async t => {
  for (const [rights, reason] of [
    [{ privileged: true }, 'web has all privileges'],
    [{ capAdd: ['NET_ADMIN'] }, 'web has more capabilities (NET_ADMIN)'],
    [{ devices: [{ source: '/dev/fuse', path: '/dev/fuse' }] }, 'web has devices (/dev/fuse)'],
    [{ hostPaths: [{ source: '/srv', path: '/srv', readOnly: true }] }, 'web has paths of its node (/srv)']
  ] as const) {
    const deployer = new Deployer()
    const services = { web: { rights } }
    t.match(await deployer.plan(services), { needsAdmin: [reason], refusals: [/^only an admin/] })
    await t.rejects(deployer.apply(services), /only an admin/)
    t.same(deployer.role.written, [])
    t.match(await deployer.apply(services, {}, ADMIN), { release: 1 })
  }
})

t.test('an operator cannot change an application that has rights over its node', async t => {
  const deployer = new Deployer()
  await deployer.deploy({ web: {} })
  await deployer.deploy(PRIVILEGED, ADMIN)
  await t.rejects(deployer.apply({ ...PRIVILEGED, web: { content: 'v2' } }), ONLY_ADMIN)
  await t.rejects(deployer.apply({ web: {} }), ONLY_ADMIN)
  for (const [verb, input] of [
    ['rollback', {}],
    ['restart', {}],
    ['scale', { replicas: { web: 2 } }],
    ['remove', {}]
  ] as const)
    await t.rejects(deployer.order(verb, input), ONLY_ADMIN, verb)
  await deployer.apply({ ...PRIVILEGED, web: { content: 'v2' } }, { canaryPercent: 10 }, ADMIN)
  await t.rejects(deployer.order('promote'), ONLY_ADMIN)
})

t.test('an operator gets control once no privileged replica is left, and cannot bring one back', async t => {
  const deployer = new Deployer()
  await deployer.deploy(PRIVILEGED, ADMIN)
  await deployer.deploy({ web: {} }, ADMIN)
  deployer.put('vm', 'old', { replica: { revision: 'shop.agent.1' } })
  await t.rejects(deployer.apply({ web: { content: 'v2' } }), ONLY_ADMIN)
  deployer.put('vm', 'old', null)
  await deployer.deploy({ web: { content: 'v2' } })
  await t.rejects(deployer.order('rollback', { release: 1 }), ONLY_ADMIN)
})

t.test('root on a voter is an admin, and root on another node is not', async t => {
  const deployer = new Deployer()
  await t.rejects(deployer.apply(PRIVILEGED, {}, { asker: { permission: 'operator', isLocal: true } }), ONLY_ADMIN)
  await t.resolves(deployer.apply(PRIVILEGED, {}, { asker: { permission: 'operator', isLocal: true, isVoter: true } }))
})

t.test('an application cannot use the image of another application', async t => {
  const deployer = new Deployer()
  await deployer.deploy({ web: {} }, OPERATOR, 'bank')
  for (const field of ['image', 'filesImage'])
    await t.rejects(deployer.apply({ web: { [field]: imageOf('v1', 'bank') } }), /belongs to the application bank/)
})

t.test('an order does not bring an image that was replaced under its name', async t => {
  const deployer = new Deployer()
  await deployer.deploy(PRIVILEGED, ADMIN)
  await deployer.deploy({ web: { content: 'v2' } }, ADMIN)
  deployer.upload(imageOf('v1'), 'something else')
  await t.rejects(deployer.order('rollback', {}, ADMIN), /has been replaced/)
})

t.test('an order is refused if an image was replaced after its upload', async t => {
  const deployer = new Deployer()
  deployer.upload(imageOf('v1'))
  const hashes = { [imageOf('v1')]: deployer.rows('image')[0]?.definition['sha256'] }
  deployer.upload(imageOf('v1'), 'something else')
  await t.rejects(deployer.apply(PRIVILEGED, { hashes }, ADMIN), /has been replaced/)
  deployer.upload(imageOf('v1'))
  await t.resolves(deployer.apply(PRIVILEGED, { hashes }, ADMIN))
})

t.test('an order cannot choose the secret that its replicas read', async t => {
  const { role } = new Deployer()
  const {
    name,
    services: [service]
  } = compiled({ web: {} })
  for (const named of [
    { ...service, secret: 'fleet.token' },
    { ...service, spec: { ...service?.spec, secret: 'fleet.token' } }
  ])
    await t.rejects(role.ask('app-apply', { application: { name, services: [named] }, version: 0 }), /Unrecognized key/)
})
