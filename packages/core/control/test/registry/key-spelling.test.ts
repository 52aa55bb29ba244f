/** Unique keys have one holder, however they are spelled. */
import { usualKey } from '@hivemind/base'
import * as fc from 'fast-check'
import t from 'tap'
import {
  type Control,
  type ControlSnapshot,
  claimsOf,
  type EntryBodies,
  exportState,
  importState,
  precheck,
  withUsualKeys
} from '../../src/index.ts'
import { apply, draftOf, founded } from '../fixtures/entries.ts'

const MAC = 'mac-02:42:0a:00:00:01'
const resource = (id: string, keys: string[], over: Partial<EntryBodies['resource-created']> = {}) => ({
  id,
  kind: 'vm',
  name: id.toLowerCase(),
  definition: {},
  tags: {},
  parent: '',
  keys,
  ...over
})

t.test('the usual spelling is the one of most tools', async t => {
  for (const [key, usual] of [
    ['mac-02:42:0A:00:00:01', MAC],
    ['mac-02-42-0A-00-00-01', MAC],
    ['mac-0242.0A00.0001', MAC],
    ['mac-02420A000001', MAC],
    ['nic-02:42:0A:00:00:01', 'nic-02:42:0a:00:00:01'],
    ['ip-2001:DB8:0:0::1', 'ip-2001:db8::1'],
    ['ip-2001:db8:0:0:1:0:0:1', 'ip-2001:db8::1:0:0:1'],
    ['net-2001:0DB8::/32', 'net-2001:db8::/32'],
    ['ip-10.0.0.5', 'ip-10.0.0.5'],
    ['dns-Web.Example.com.', 'dns-web.example.com'],
    ['port-A/8080', 'port-A/8080'],
    ['serial-02420A000001', 'serial-02420A000001'],
    ['time-12:30:45', 'time-12:30:45']
  ] as const)
    t.equal(usualKey(key), usual, key)
})

t.test('the usual spelling is the same for the usual spelling', async () => {
  const value = fc.oneof(fc.ipV6(), fc.ipV4(), fc.domain(), fc.stringMatching(/^[A-Za-z0-9._:@/+-]{1,40}$/))
  await fc.assert(
    fc.property(fc.constantFrom('ip', 'mac', 'dns', 'x'), value, (family, one) => {
      const usual = usualKey(`${family}-${one}`)
      return usualKey(usual) === usual && usual.startsWith(`${family}-`)
    }),
    { seed: 1, numRuns: 2_000 }
  )
})

t.test('the leader refuses a key that is held in another spelling, also after a restart', async t => {
  const control = founded()
  apply(control, 'key-claimed', { key: 'mac-02:42:0A:00:00:01', holder: 'old' })
  apply(control, 'resource-created', resource('R1', ['ip-2001:DB8::1']))
  const restarted = importState(JSON.parse(JSON.stringify(exportState(control))) as ControlSnapshot) as Control
  for (const state of [control, restarted]) {
    t.match(precheck(state, draftOf('key-claimed', { key: MAC, holder: 'new' })), {
      code: 'HIVE_KEY_TAKEN',
      message: `${MAC} is held by "old" as mac-02:42:0A:00:00:01 since index 2`
    })
    for (const other of [resource('R2', ['ip-2001:db8:0::1']), resource('R2', [], { name: 'R1' })])
      t.match(precheck(state, draftOf('resource-created', other)), { code: 'HIVE_KEY_TAKEN' })
    t.equal(precheck(state, draftOf('resource-created', resource('R2', ['ip-2001:db8::2']))), null)
  }
})

t.test('keys of earlier releases stay valid: each holder can change, and release its key in any spelling', async t => {
  const control = founded()
  for (const [id, key] of [
    ['R1', 'mac-02:42:0A:00:00:01'],
    ['R2', MAC]
  ] as const)
    apply(control, 'resource-created', resource(id, [key]))
  for (const [id, key] of [
    ['R1', 'mac-02:42:0A:00:00:01'],
    ['R2', MAC]
  ] as const) {
    const { kind: _kind, ...rest } = resource(id, [key], { tags: { zone: 'ams' } })
    const body = withUsualKeys(control, 'resource-changed', { ...rest, from: 1 })
    t.same(body.keys, [key])
    t.equal(precheck(control, draftOf('resource-changed', body)), null)
  }
  apply(control, 'key-claimed', { key: 'mac-AA:42:0a:00:00:01', holder: 'old' })
  const release = withUsualKeys(control, 'key-released', { key: 'mac-aa:42:0A:00:00:01', holder: 'old' })
  t.equal(apply(control, 'key-released', release).error, null)
  t.same(claimsOf(control, release.key), [])
})

t.test('new entries have the usual spelling, also in fields that claim keys', async t => {
  const control = founded()
  const schema = { type: 'object', properties: { mac: { type: 'string', key: 'mac' }, note: { type: 'string' } } }
  apply(control, 'kind-defined', { kind: 'vm', schema, from: 0 })
  const definition = { mac: '02-42-0A-00-00-01', note: 'AA:BB' }
  const body = withUsualKeys(control, 'resource-created', resource('R1', ['ip-::A', 'ip-::a'], { definition }))
  t.match(body, { keys: ['ip-::a'], definition: { mac: '02:42:0a:00:00:01', note: 'AA:BB' } })
  t.equal(body.keys.length, 1)
  t.equal(apply(control, 'resource-created', body).error, null)
  t.equal(claimsOf(control, 'mac-0242.0a00.0001')[0]?.resource, 'R1')
})
