/** Which revisions ask for the AppArmor profile, and who may do without it. */
import { APPARMOR, RUNTIME_OPTIONS } from '@hivemind/contracts'
import t from 'tap'
import { REVISION } from '../../src/kinds.ts'
import { ADMIN, changesIn, Deployer } from '../deployer.ts'

const UNCONFINED = { runtime: { noAppArmor: true } }
const upgrade = ({ role }: Deployer): void => void role.apply({ capabilities: [RUNTIME_OPTIONS, APPARMOR] })
const specsOf = (deployer: Deployer) =>
  deployer
    .rows(REVISION.name)
    .map(({ definition }) => REVISION.schema.parse(definition).spec)
    .map(({ appArmor, runtime }) => [appArmor, runtime])

t.test('a service of release 0.1.3 gets the profile with its next change, and not before', async t => {
  const deployer = new Deployer().finishUpgrade()
  const services = { web: { runtime: {} }, vpn: UNCONFINED }
  await deployer.deploy(services)
  upgrade(deployer)
  t.same(changesIn(await deployer.plan(services, ADMIN)).sort(), ['vpn keep', 'web keep'])
  await deployer.deploy({ ...services, web: { runtime: {}, content: 'v2' } }, ADMIN)
  t.strictSame(specsOf(deployer), [
    [undefined, {}],
    [undefined, {}],
    [true, {}]
  ])
})

t.test('only an admin turns the profile off', async t => {
  const deployer = new Deployer()
  upgrade(deployer)
  await deployer.deploy({ web: {} })
  t.strictSame(specsOf(deployer), [[true, undefined]], 'the form of release 0.1.2 gets it too')
  t.same(changesIn(await deployer.apply({ web: UNCONFINED })), ['web keep'])
  t.same(changesIn(await deployer.apply({ web: UNCONFINED }, {}, ADMIN)), ['web change: noAppArmor'])
  await t.rejects(deployer.apply({ web: { ...UNCONFINED, content: 'v2' } }), /web has no AppArmor profile/)
})

t.test('an operator goes on applying a file with apparmor:unconfined, which is ignored with a warning', async t => {
  const deployer = new Deployer().finishUpgrade()
  await deployer.deploy({ vpn: UNCONFINED })
  upgrade(deployer)
  const { changed, needsAdmin, refusals, warnings } = await deployer.plan({ vpn: UNCONFINED })
  t.strictSame([changed, needsAdmin, refusals], [false, [], []])
  t.match(warnings?.join(), /^service vpn: apparmor:unconfined is ignored/)
  await deployer.deploy({ vpn: { ...UNCONFINED, content: 'v2' } })
  t.strictSame(specsOf(deployer), [
    [undefined, {}],
    [true, {}]
  ])
})
