/**
 * Goal: `apply` brings a service back whose image was lost with its only node. Method: real agents, and Debian's
 * registry in the network of this process.
 *
 * Roles: deployer, hypervisor.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { OciLayout } from '../../packages/roles/hypervisor/test/support/oci-layout.ts'
import { lacksForRegistry, push, startRegistry } from '../../packages/roles/hypervisor/test/support/registry.ts'
import { tarArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import { applyFile, appSite, appStatus, appsUnavailable, loseNode } from '../rig/steps/applications.ts'

const skip = appsUnavailable() || lacksForRegistry()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const { network } = site
const file = site.path('compose.yaml')

t.test('apply pulls an unchanged image again once the only node that had it is lost', async t => {
  const registry = await startRegistry(site.directory, { http: { addr: '0.0.0.0:0' } })
  t.teardown(registry.stop)
  const layout = new OciLayout(site.path('layout'))
  const layer = tarArchive([{ type: 'file', name: 'sleep', text: readFileSync('/bin/busybox') }])
  layout.tag('1', layout.image([layer], { Cmd: ['/sleep', '3600'] }))
  await push(`oci:${layout.path}:1`, registry, 'box:1')
  const host = `${network.ip('client')}:${registry.port}`
  writeFileSync(file, `{ name: shop, services: { web: { image: "${host}/box:1", storage_opt: { size: 64M } } } }`)

  await site.init('a')
  await site.join('b', 'a')
  const config = JSON.stringify({ registries: { [host]: { plainHttp: true } } })
  await site.run('role enable hypervisor --on b --config', config)
  expectOk(await applyFile(site, file, ['--yes']))
  await loseNode(site, 'b')
  await site.run('node remove b --yes --force --reason lost')
  await site.run('role update hypervisor --on a')
  await until('the missing image', async () => (await site.run('problems')).includes('no other node has it'))

  expectOk(await applyFile(site, file, ['--yes']))
  await t.resolves(until('the service', async () => (await appStatus(site, 'shop')).services[0]?.ready === 1))
})
