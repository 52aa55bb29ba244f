/** Host facts as text: only known facts, truncated lists, and no control characters. */
import type { HostFacts } from '@hivemind/api'
import t from 'tap'
import { factRows } from '../../src/commands/cluster/node/text.ts'
import { TIME } from '../answering.ts'

const STYLE = { colour: false, width: null, ascii: true }
const NONE: HostFacts = {
  at: TIME,
  ageMs: 5,
  boot: 1,
  seq: 8,
  host: null,
  os: null,
  cpu: null,
  memory: null,
  disks: null,
  filesystems: null,
  interfaces: null,
  agent: null
}

t.test('each known fact has a row', async t => {
  const rows = factRows(STYLE, {
    ...NONE,
    host: {
      name: 'b',
      fqdn: 'b.example.org',
      virtualisation: 'kvm',
      container: 'docker',
      vendor: 'QEMU',
      product: 'Q35'
    },
    os: { name: 'Debian 13', id: 'debian', version: '13', kernel: '6.1', architecture: 'x86_64' },
    cpu: { model: 'EPYC', threads: 8, usable: 4 },
    memory: { totalBytes: 8 * 1024 ** 3, swapBytes: 0, limitBytes: 1024 ** 3 },
    disks: [
      { name: 'sda', bytes: 1024 ** 3, rotational: true, model: 'WD' },
      { name: 'vda', bytes: 5, rotational: false, model: '' }
    ],
    filesystems: [{ mount: '/', device: '/dev/sda1', type: 'ext4', bytes: 1024 ** 3 }],
    interfaces: [{ name: 'eth0', mac: '02:00', addresses: ['10.0.0.2/24', 'fe80::2/64'] }],
    agent: { version: '0.1.0', nodeVersion: '24.0.0', startedAt: TIME }
  })
  t.same(rows, [
    ['facts', `updated ${TIME}`],
    ['fqdn', 'b.example.org'],
    ['platform', 'virtual (kvm), in docker, QEMU Q35'],
    ['OS', 'Debian 13, kernel 6.1, x86_64'],
    ['CPU', '8 x EPYC, 4 usable'],
    ['memory', '8.0 GiB, limited to 1.0 GiB, swap 0 B'],
    ['disk', 'sda  1.0 GiB  HDD  WD'],
    ['', 'vda  5 B  SSD'],
    ['file system', '/  1.0 GiB  ext4  /dev/sda1'],
    ['interface', 'eth0  02:00  10.0.0.2/24, fe80::2/64'],
    ['agent', `hivemind 0.1.0, Node 24.0.0, started ${TIME}`]
  ])
})

t.test('unknown facts have no row', async t => {
  t.same(factRows(STYLE, NONE), [['facts', `updated ${TIME}`]])
  t.match(factRows(STYLE, null), [['facts', /^unknown/]])
  const host = { name: 'b', fqdn: null, virtualisation: null, container: null, vendor: null, product: null }
  t.same(factRows(STYLE, { ...NONE, host }).slice(1), [['platform', 'bare metal']])
})

t.test('long lists are truncated and control characters are removed', async t => {
  const disks = Array.from({ length: 20 }, (_, at) => ({
    name: `sd${at}`,
    bytes: 1,
    rotational: false,
    model: '\u001b[2J'
  }))
  const rows = factRows(STYLE, { ...NONE, disks })
  t.equal(rows.length, 1 + 16 + 1)
  t.same(rows.at(-1), ['', 'and 4 more'])
  t.notOk(rows.flat().join('').includes('\u001b'))
})
