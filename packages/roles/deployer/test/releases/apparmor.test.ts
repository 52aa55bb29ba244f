/** Which revisions ask for the AppArmor profile, and who may do without it. */
import { APPARMOR, RUNTIME_OPTIONS } from '@hivemind/contracts'
import t from 'tap'
import { REVISION } from '../../src/kinds.ts'
import { ADMIN, changesIn, Deployer } from '../deployer.ts'

const UNCONFINED = { runtime: { noAppArmor: true } }
const upgrade = ({ role }: Deployer): void => void role.apply({ capabilities: [RUNTIME_OPTIONS, APPARMOR] })
const specsOf = (deployer: Deployer) => deployer.rows(REVISION.name)
  .map(({ definition }) => REVISION.schema.parse(definition).spec).map(({ appArmor, runtime }) => [appArmor, runtime])

t.test('a service of release 0.1.3 gets the profile with its next change, and not before', async t => {
  const deployer = new Deployer().finishUpgrade()
  const services = { web: { runtime: {} }, vpn: UNCONFINED }
  await deployer.deploy(services)
  upgrade(deployer)
  t.same(changesIn(await deployer.plan(services, ADMIN)).sort(), ['vpn keep', 'web keep'])
  await deployer.deploy({ ...services, web: { runtime: {}, content: 'v2' } }, ADMIN)
  t.strictSame(specsOf(deployer), [[undefined, {}], [undefined, {}], [true, {}]])
})

t.test('only an admin turns the profile off', async t => {
  const deployer = new Deployer()
  upgrade(deployer)
  await deployer.deploy({ web: {} })
  t.strictSame(specsOf(deployer), [[true, undefined]], 'the form of release 0.1.2 gets it too')
  await t.rejects(deployer.apply({ web: UNCONFINED }), /web has no AppArmor profile/)
  t.same(changesIn(await deployer.apply({ web: UNCONFINED }, {}, ADMIN)), ['web change: noAppArmor'])
})
