/** Goal: a plan says what a change does to the services and jobs that stay as they are. */
import t from 'tap'
import { changesIn, Deployer, type Services } from '../deployer.ts'

const db = { volumes: [{ name: 'data', path: '/data' }] }

t.test('a dependent with "restart: true" is restarted with its dependency; others get a note', async t => {
  const after = (service: string, terms = {}) => ({ dependsOn: [{ service, condition: 'started', ...terms }] })
  const restart = { restart: true }
  const services = { edge: after('front', restart), front: after('web', restart), worker: after('web'), web: {} }
  const deployer = new Deployer()
  await deployer.deploy(services)
  t.match(await deployer.plan(services), { changed: false })
  const plan = await deployer.plan({ ...services, web: { content: 'v2' } })
  t.same(changesIn(plan), ['edge change: restart', 'front change: restart', 'worker keep', 'web change: image'])
  t.match(plan.notes, [/"restart: true" in depends_on: worker$/])
})

t.test('a plan says that an unchanged job runs again if a changed service depends on it', async t => {
  const before = { migrate: { job: true }, web: { dependsOn: [{ service: 'migrate', condition: 'completed' }] }, db }
  const deployer = new Deployer()
  await deployer.deploy(before)
  const firstOf = async (services: Services) => changesIn(await deployer.plan({ ...before, ...services }))[0]
  t.equal(await firstOf({ web: { ...before.web, content: 'v2' } }), 'migrate run')
  t.equal(await firstOf({ db: { content: 'v2' } }), 'migrate keep')
})
