/** What QEMU and cloud-init are told about a guest, and how the answers of QEMU are read. Without QEMU. */
import { PassThrough } from 'node:stream'
import { setImmediate as turn } from 'node:timers/promises'
import * as fc from 'fast-check'
import t from 'tap'
import type { GuestLink, ImageFile } from '../../../src/hypervisor/driver.ts'
import { seedFiles } from '../../../src/hypervisor/drivers/qemu/cloud-init.ts'
import { ARCHITECTURES, type Architecture, commandLine } from '../../../src/hypervisor/drivers/qemu/command-line.ts'
import { QemuProcess } from '../../../src/hypervisor/drivers/qemu/qemu-process.ts'
import { Qmp } from '../../../src/hypervisor/drivers/qemu/qmp.ts'
import { restoreVm } from '../../../src/shared/vm.ts'

const link: GuestLink = {
  network: 'lan',
  mac: '02:00:00:00:00:0A',
  address: '10.20.0.5',
  prefix: 20,
  gateway: '10.20.0.1',
  nameServers: ['10.20.0.1'],
  device: 'tap7',
  mtu: 1_450
}
const kernel: ImageFile = { sha256: 'a', format: 'kernel', path: '/images/a', parameters: 'quiet init=/x' }
const architecture = ARCHITECTURES['x64'] as Architecture

function optionsOf(name: string, image: ImageFile | null, definition: object = {}): readonly string[] {
  const vm = restoreVm('V1', name, { networks: [{ network: 'lan' }], ...definition })
  return commandLine(
    { vm, disks: '/disks, old/V1', directory: '/run/V1', image, links: [link] },
    {
      architecture,
      accelerator: 'tcg',
      vhost: false
    }
  )
}

const valuesOf = (options: readonly string[], name: string): readonly string[] =>
  options.flatMap((option, at) => (option === name ? [options[at + 1] ?? ''] : []))

t.test('names and paths never become options', async t => {
  const options = optionsOf(
    'web,process=x -S',
    { ...kernel, format: 'raw', path: '/images/a,b' },
    {
      disks: [{ name: 'root' }, { name: 'a-disk-with-a-long-name' }]
    }
  )
  t.same(valuesOf(options, '-name'), ['guest=web,,process=x -S'])
  const [root, second] = valuesOf(options, '-blockdev').map(value => JSON.parse(value))
  t.match(root, {
    file: { filename: '/disks, old/V1/root.qcow2' },
    backing: { driver: 'raw', 'read-only': true, file: { filename: '/images/a,b' } }
  })
  t.match(second, { 'node-name': 'disk1', backing: null })
})

t.test('a kernel gets the address of the first network', async t => {
  t.same(valuesOf(optionsOf('web.example org:x', kernel), '-append'), [
    'console=ttyS0 ip=10.20.0.5::10.20.0.1:255.255.240.0:web-example-org-x:eth0:off:10.20.0.1 quiet init=/x'
  ])
  t.same(valuesOf(optionsOf('web', { ...kernel, parameters: 'console=hvc0' }), '-append'), [
    'ip=10.20.0.5::10.20.0.1:255.255.240.0:web:eth0:off:10.20.0.1 console=hvc0'
  ])
})

t.test('cloud-init gets the networks by MAC address, and a new instance with each installation', async t => {
  const vm = { ...restoreVm('V1', 'web', { userData: '#!/bin/sh\n' }), install: 3 }
  const second = { ...link, mac: '02:00:00:00:00:0B', address: '10.30.0.5', gateway: '10.30.0.1', nameServers: [] }
  const files = seedFiles({ vm, links: [link, second] })
  const { 'meta-data': about = '', 'user-data': user, 'network-config': network = '' } = files
  t.same(JSON.parse(about), { 'instance-id': 'V1-3', 'local-hostname': 'web' })
  t.equal(user, '#!/bin/sh\n')
  t.same(JSON.parse(network), {
    version: 2,
    ethernets: {
      eth0: {
        match: { macaddress: '02:00:00:00:00:0a' },
        'set-name': 'eth0',
        mtu: 1_450,
        addresses: ['10.20.0.5/20'],
        routes: [{ to: '0.0.0.0/0', via: '10.20.0.1' }],
        nameservers: { addresses: ['10.20.0.1'] }
      },
      eth1: {
        match: { macaddress: '02:00:00:00:00:0b' },
        'set-name': 'eth1',
        mtu: 1_450,
        addresses: ['10.30.0.5/20']
      }
    }
  })
})

t.test('cloud-init gets the search domain, without which systemd-resolved finds no guest', async t => {
  const files = seedFiles({ vm: restoreVm('V1', 'web', {}), links: [{ ...link, searchDomain: 'guest.hive.internal' }] })
  t.same(JSON.parse(files['network-config'] ?? '').ethernets.eth0.nameservers.search, ['guest.hive.internal'])
})

/** A stream whose other end writes what a test says. */
function connection(): { readonly stream: PassThrough; readonly say: (message: object) => void } {
  const stream = new PassThrough()
  const say = (message: object): void => {
    stream.push(`${JSON.stringify(message)}\r\n`)
  }
  // What the client writes does not come back.
  stream._transform = (_chunk, _encoding, done) => done()
  return { stream, say }
}

async function opened() {
  const { stream, say } = connection()
  const opening = Qmp.open(stream)
  say({ QMP: { version: {} } })
  await turn()
  say({ return: {}, id: 1 })
  return { qmp: await opening, stream, say }
}

t.test('answers and events are read however they are cut into pieces', async t => {
  await fc.assert(
    fc.property(
      fc.array(fc.string({ unit: 'grapheme' }), { maxLength: 5 }),
      fc.array(fc.nat(60), { maxLength: 20 }),
      async (texts, cuts) => {
        const { qmp, stream } = await opened()
        const events: unknown[] = []
        qmp.listen(({ data }) => events.push(data['text']))
        const answers = texts.map(async () => await qmp.execute('query'))
        const lines = texts.map(
          (text, at) =>
            `${JSON.stringify({ event: 'E', data: { text } })}\n${JSON.stringify({ return: text, id: at + 2 })}\n`
        )
        let rest = Buffer.from(lines.join(''))
        for (const cut of cuts) {
          stream.push(rest.subarray(0, cut + 1))
          rest = rest.subarray(cut + 1)
        }
        stream.push(rest)
        t.same(await Promise.all(answers), texts)
        t.same(events, texts)
        qmp.close()
      }
    ),
    { seed: 1, numRuns: 50 }
  )
})

t.test('the end of a migration is seen, although QEMU tells nothing about it', async t => {
  const { qmp, say } = await opened()
  const guest = new QemuProcess(qmp)
  for (const [at, status] of ['finish-migrate', 'postmigrate', 'running'].entries()) {
    const state = guest.state()
    say({ return: { status }, id: at + 2 })
    t.equal(await state, status)
  }
  t.equal(await guest.state(), 'running', 'nobody is asked again')
})

t.test('a refused command says why, and the end of QEMU ends all commands', async t => {
  const { qmp, stream, say } = await opened()
  const refused = qmp.execute('cont')
  say({ error: { class: 'GenericError', desc: 'no disk' }, id: 2 })
  await t.rejects(refused, { message: 'QEMU refused cont: no disk', reason: 'GenericError' })
  const waiting = qmp.execute('stop')
  stream.destroy()
  await t.rejects(waiting, { message: 'stop: QEMU has ended' })
  await t.rejects(qmp.execute('stop'), { message: 'stop: QEMU has ended' })
  t.notOk(qmp.isOpen)
})
