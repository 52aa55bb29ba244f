/**
 * Goal: `apply` brings a service back whose image was lost with its only node. Method: real agents, and Debian's
 * registry in the network of this process.
 *
 * Roles: deployer, hypervisor.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { OciLayout } from '../../packages/roles/hypervisor/test/support/oci-layout.ts'
import { lacksForRegistry, push, startRegistry } from '../../packages/roles/hypervisor/test/support/registry.ts'
import { tarArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { AppHosts, appsUnavailable } from '../rig/steps/applications.ts'
import { Cleanup } from '../rig/cleanup.ts'
import { expectOk, until } from '../rig/fleet.ts'
import { enterOwnNetwork } from '../rig/hosts/network.ts'

const skip = appsUnavailable() || lacksForRegistry()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const cleanup = new Cleanup()
t.teardown(() => cleanup.run())
const cluster = new AppHosts(cleanup)
const { fleet, network } = cluster
const file = join(fleet.directory, 'compose.yaml')

t.test('apply pulls an unchanged image again once the only node that had it is lost', async t => {
  const registry = await startRegistry(fleet.directory, { http: { addr: '0.0.0.0:0' } })
  t.teardown(registry.stop)
  const layout = new OciLayout(join(fleet.directory, 'layout'))
  const layer = tarArchive([{ type: 'file', name: 'sleep', text: readFileSync('/bin/busybox') }])
  layout.tag('1', layout.image([layer], { Cmd: ['/sleep', '3600'] }))
  await push(`oci:${layout.path}:1`, registry, 'box:1')
  const host = `${network.ip('client')}:${registry.port}`
  writeFileSync(file, `{ name: shop, services: { web: { image: "${host}/box:1", storage_opt: { size: 64M } } } }`)

  await fleet.init('a')
  await fleet.join('b', 'a')
  const config = JSON.stringify({ registries: { [host]: { plainHttp: true } } })
  await cluster.hivemind('role', 'enable', 'hypervisor', '--on', 'b', '--config', config)
  expectOk(await cluster.apply(file, ['--yes']))
  await cluster.lose('b')
  await cluster.hivemind('node', 'remove', 'b', '--yes', '--force', '--reason', 'lost')
  await cluster.hivemind('role', 'update', 'hypervisor', '--on', 'a')
  await until('the missing image', async () => (await cluster.hivemind('problems')).includes('no other node has it'))

  expectOk(await cluster.apply(file, ['--yes']))
  await t.resolves(until('the service', async () => (await cluster.status('shop')).services[0]?.ready === 1))
})
