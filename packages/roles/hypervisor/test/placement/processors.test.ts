/** Which processor, firmware and disks `placement` gives to a virtual machine, and which nodes can have it then. */
import t from 'tap'
import { candidatesFor } from '../../src/hypervisor/drivers/qemu/capabilities.ts'
import { restoreVm, startDefinition, withDefinition } from '../../src/shared/vm.ts'
import { Cluster } from './placement-cluster.ts'

const OLD = ['processor westmere']
const NEW = [...OLD, 'processor x86-64-v3']
const NEWEST = [...NEW, 'processor icelake', 'uefi']

async function clusterWith(features: Record<string, string[] | undefined>, options: object = {}): Promise<Cluster> {
  const cluster = new Cluster()
  for (const [node, some] of Object.entries(features)) cluster.offers[node] = { features: some }
  cluster.update()
  await cluster.run('define', { name: 'web', hint: 'a', ...options })
  return cluster
}

const web = { names: ['web'] }

t.test('a guest gets the best processor that all nodes have, and keeps it until its next start', async t => {
  const cluster = await clusterWith({ a: NEWEST, b: NEW, c: NEW })
  await cluster.run('start', web)
  t.equal(cluster.vm('web').commonProcessor, 'x86-64-v3')
  cluster.offers['c'] = { features: OLD }
  cluster.update()
  await t.rejects(cluster.run('migrate', { ...web, to: 'c' }), { message: /it lacks the processor x86-64-v3/ })
  await cluster.run('reboot', web)
  await cluster.run('migrate', { ...web, to: 'c' })
  t.match(cluster.vm('web'), { commonProcessor: 'westmere', parent: 'c' })
})

t.test('beside a hypervisor of 0.1.1, a guest starts as in that release, and can move there', async t => {
  const cluster = await clusterWith({ a: NEWEST, b: NEWEST, c: undefined })
  await cluster.run('start', web)
  await cluster.run('migrate', { ...web, to: 'c' })
  t.equal(cluster.vm('web').commonProcessor, undefined)
  await cluster.run('define', { name: 'web', firmware: 'uefi' })
  await t.rejects(cluster.run('reboot', web), { message: /c cannot start web: it lacks UEFI/ })
})

t.test('a guest with a processor of its choice only gets a node that has it', async t => {
  const cluster = await clusterWith({ a: NEW, b: NEWEST, c: NEW }, { processor: 'icelake' })
  await cluster.run('start', web)
  t.equal(cluster.vm('web').parent, 'b')
  await t.rejects(cluster.run('migrate', web), { message: /a, c: it lacks the processor icelake/ })
})

t.test('a guest moves as it was started, whatever was defined since', async t => {
  const started = JSON.parse(JSON.stringify(startDefinition(restoreVm('V1', 'web', {}))))
  const { firmware, processor } = withDefinition(
    restoreVm('V1', 'web', { firmware: 'uefi', processor: 'epyc' }),
    started
  )
  t.same([firmware, processor], [undefined, undefined])
})

t.test('only inside of a virtual machine does KVM have to be faster than the emulation', async t => {
  t.same(candidatesFor('processor\t: 0\nflags\t\t: fpu vmx rdrand lahf_lm\n'), ['kvm'])
  t.same(candidatesFor('processor\t: 0\nflags\t\t: fpu vmx rdrand hypervisor lahf_lm\n'), ['kvm', 'tcg'])
})

t.test('disks are added and grown by name, and only removed while they have no data', async t => {
  const cluster = await clusterWith({}, { disk: '1G', 'data-disk': ['data=2G', 'logs=1G'] })
  const define = async (...given: string[]) => await cluster.run('define', { name: 'web', 'data-disk': given })
  await define('logs=none')
  await cluster.run('start', web)
  await define('data=3G', 'more=1G')
  const disks = [
    { name: 'root', sizeMiB: 1_024 },
    { name: 'data', sizeMiB: 3_072 },
    { name: 'more', sizeMiB: 1_024 }
  ]
  const refusals = {
    'data=none': /may have data/,
    'data=1G': /cannot shrink/,
    data: /expected NAME=SIZE/,
    'root=9G': /first disk/,
    '../x=1G': /expected lower-case letters/
  }
  for (const [text, message] of Object.entries(refusals)) await t.rejects(define(text), { message })
  t.same(cluster.vm('web').disks, disks)
})
