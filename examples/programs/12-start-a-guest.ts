/**
 * Define a guest, and start and stop it from a program.
 *
 * Its driver runs a process instead of a virtual machine, so that the example works anywhere. Without the options
 * `drivers` and `--driver`, guests are virtual machines with QEMU.
 *
 * Start a lab with `hivemind lab up`, then in another terminal:
 *   HIVEMIND_ADDR=unix://$HOME/.hivemind/lab/a/agent.sock node examples/programs/12-start-a-guest.ts
 */
import { join } from 'node:path'
import { connect } from '@hivemind/api'

const addr = process.env['HIVEMIND_ADDR'] ?? 'unix:///var/lib/hivemind/agent.sock'
// A slow machine needs some time to load the two roles.
const client = connect({ addr, deadlineMs: 60_000 })
const driver = join(import.meta.dirname, '../../packages/roles/hypervisor/test/support/sleeper-driver.ts')

// hivemind role enable hypervisor --config '{"drivers":{"sleeper":"/path/of/driver.ts"},"port":0}'
await client.call('role-enable', {
  body: { source: { type: 'package', at: 'hypervisor' }, config: { drivers: { sleeper: driver }, port: 0 } }
})
for (let isReady = false; !isReady; await new Promise(resolve => setTimeout(resolve, 50))) {
  const { items } = await client.call('role-nodes', { params: { name: 'placement' } }).catch(() => ({ items: [] }))
  isReady = items.some(({ here }) => here?.state === 'ready')
}

// hivemind vm define centos --driver sleeper --memory 8M
const vm = await client.vms.define('centos', { driver: 'sleeper', memory: '8M', tags: { service: 'web' } })
console.log(vm)
console.log(vm.definition.memoryMiB, 'MiB', vm.tags, vm.parent)
await vm.start()
const host = (await client.vms.hypervisors()).find(({ id }) => id === vm.parent?.id)
console.log(vm.name, vm.metadata.state, 'on a node with', host?.guests, 'guest')
await vm.stop()
console.log(vm.name, (await client.vms.get('centos')).state)
console.log((await client.vms.list({ state: 'running' })).length, 'guests run')

await client.vms.get('debian').catch(error => console.log(error.code))

await client.call('resource-remove', { params: { name: 'vm/centos' } })
for (const name of ['hypervisor', 'placement']) await client.call('role-disable', { params: { name } })
client.close()
