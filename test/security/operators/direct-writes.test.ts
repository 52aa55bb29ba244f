/**
 * Goal: an operator writes directly only what the catalogue lists, whether the role works, hangs or is disabled, and
 * one token cannot fill the queue of a role. Method: a voter with the roles, a member without, and calls over HTTPS.
 *
 * Roles: all.
 */
import type { Client } from '@hivemind/api'
import { kindsOf, operatorRightsOf, SHIPPED_ROLES } from '@hivemind/catalogue'
import * as contracts from '@hivemind/contracts'
import { sendSignal } from '@hivemind/system'
import t from 'tap'
import { kinds as guestKinds } from '../../../packages/roles/hypervisor/src/placement/index.ts'
import { codeOf } from '../../rig/clients/calls.ts'
import { until } from '../../rig/until.ts'
import { enableRoles, startWithCallers } from '../callers.ts'

/** The decisions against operators. A new field goes here, or into `operator-rights.ts` of the catalogue. */
const CLOSED_FIELDS: Readonly<Record<string, string>> = {
  address: 'holder former moveTo reason since',
  certificate:
    'source automatic issuer issuedAt expiresAt fingerprint secret account ordering orderedAt nextAt ' +
    'failures problem challenges',
  'hivemind-shadow': 'credentials adminTargets held since report',
  image: 'sha256 bytes format sizeMiB parameters layers volumes source architecture',
  network: 'isolated sealed reservations',
  pool: 'provider image sshKeys firewall network ports refresh',
  route: 'overridden adminRules adminTargets inheritedTargets',
  user: 'suspended suspendedUntil',
  vm:
    'userData command environment entrypoint runAs workdir healthCheck commonProcessor placed moveTo move moved ' +
    'imported restored replaces replaced follows resumes followed problem task stamp made adopted removed replica ' +
    'secret ready exit grows copy architecture hostNames'
}
const CLOSED_KINDS = [
  'fence',
  'hivemind-app',
  'hivemind-backup-job',
  'hivemind-backup-record',
  'hivemind-backup-repository',
  'hivemind-host-paths',
  'hivemind-load',
  'hivemind-notice',
  'hivemind-release',
  'hivemind-release-snapshot',
  'hivemind-revision',
  'hivemind-route-access',
  'hivemind-run',
  'hivemind-variables',
  'machine',
  'network-address',
  'package',
  'spending',
  'ssh-usage'
]
/** Operators create none of these, so their fields are tried on those of an admin. */
const SEEDS: Readonly<Record<string, object>> = {
  pool: { provider: 'local', region: 'here', size: 'process', image: 'installed', maximum: 0 },
  image: { sha256: 'a'.repeat(64), bytes: 1, format: 'rootfs' }
}
const FORBIDDEN = 'HIVE_API_FORBIDDEN'
const DECLINED = 'HIVE_ROLE_DECLINED'
const UNCHECKED = 'HIVE_ROLE_UNCHECKED'
const PATIENT = { deadlineMs: 60_000 }
const OWNERS = SHIPPED_ROLES.filter(role => kindsOf(role).length > 0)
const KINDS = OWNERS.flatMap(kindsOf)

/** The schema in the log lacks some fields that the roles read, so those of their parsers count too. */
function fieldsOf(kind: string): readonly string[] {
  const parsers = [...Object.values(contracts), ...guestKinds] as Array<{ name?: string; schema?: { shape?: object } }>
  const logged = OWNERS.flatMap(({ kinds }) => kinds).find(({ name }) => name === kind)?.fields ?? []
  return [
    ...new Set([
      ...logged.map(({ name }) => name.replace(/[.[].*/, '')),
      ...parsers
        .filter(one => one.name === kind && !('encode' in one))
        .flatMap(one => Object.keys(one.schema?.shape ?? {}))
    ])
  ].sort()
}

const FIELDS = KINDS.flatMap(kind => [...fieldsOf(kind), 'ofALaterRelease'].map(field => ({ kind, field })))
const OPEN = FIELDS.filter(({ kind, field }) => operatorRightsOf(kind).fields.includes(field))
const CLOSED = FIELDS.filter(one => !OPEN.includes(one))

const { site, as } = await startWithCallers(t)
const operator = (): Client => as('operator at a')
const admin = (): Client => as('root on a')
const create = async (client: Client, kind: string, name: string, rest: object = {}, options = PATIENT) =>
  await codeOf(client.call('resource-create', { body: { kind, name, ...rest } }, options))
const change = async (name: string, body: object): Promise<string> =>
  await codeOf(operator().call('resource-change', { params: { name }, body }, PATIENT))
const remove = async (name: string): Promise<string> =>
  await codeOf(operator().call('resource-remove', { params: { name } }, PATIENT))
const mounting = (name: string) => ({ definition: { driver: 'container', volumes: [{ name, path: '/data' }] } })

/** Try to set each field. @returns those whose outcome is not among the expected ones */
async function surprises(fields: typeof FIELDS, ...expected: readonly string[]): Promise<string[]> {
  const found: string[] = []
  for (const { kind, field } of fields) {
    const body = { definition: { ...SEEDS[kind], [field]: 'x' }, dryRun: true }
    const code = kind in SEEDS ? await change(`${kind}/seed`, body) : await create(operator(), kind, 'new', body)
    if (!expected.includes(code)) found.push(`${kind}.${field}: ${code}`)
  }
  return found
}

async function whileFrozen(role: string, work: () => Promise<void>): Promise<void> {
  const pid = await until(`a process of ${role}`, async () => {
    await admin().askRole({ role, ask: 'vm-disks', reads: true })
    return (await admin().call('role-show', { params: { name: role } })).item.here?.pid ?? undefined
  })
  sendSignal(pid, 'SIGSTOP')
  await work().finally(() => sendSignal(pid, 'SIGCONT'))
}

t.test('every field of every shipped kind has one decision', async t => {
  t.strictSame(KINDS.filter(kind => operatorRightsOf(kind).operations.length === 0).sort(), CLOSED_KINDS)
  for (const kind of KINDS.filter(one => !CLOSED_KINDS.includes(one)))
    t.strictSame(
      [...operatorRightsOf(kind).fields, ...(CLOSED_FIELDS[kind]?.split(' ') ?? [])].sort(),
      fieldsOf(kind),
      kind
    )
})

t.test('a team keeps a kind with the name of a shipped one', async t => {
  t.equal(await create(operator(), 'machine', 'own', { id: 'own', definition: { rack: 7 } }), 'ok')
  t.equal(await remove('machine/own'), 'ok')
})

t.test('an operator sets only the listed fields', async t => {
  await enableRoles(site, 'a', OWNERS)
  for (const [kind, definition] of Object.entries(SEEDS))
    t.equal(await create(admin(), kind, 'seed', { definition }), 'ok')
  t.strictSame(await surprises(CLOSED, FORBIDDEN), [])
  t.strictSame(await surprises(OPEN, 'ok', DECLINED, 'HIVE_RESOURCE_DEFINITION'), [])
})

t.test('a batch, a delegated call, an ID, a parent, a tag and a future version lead around nothing', async t => {
  const definition = { adopted: 'x' }
  t.equal(await create(operator(), 'vm', 'web', { parent: 'b', keys: ['ip-10.0.0.5'] }), 'ok')
  t.equal(await create(admin(), 'vm', 'adopted', { definition }), 'ok')
  t.strictSame(
    [
      await codeOf(
        operator().call('resource-batch', { body: { resources: [{ kind: 'vm', name: 'web', definition }] } })
      ),
      await create(as('operator on b'), 'vm', 'new', { definition }),
      await create(operator(), 'vm', 'new', { id: 'R1' }),
      await change('vm/web', { definition }),
      await change('vm/adopted', { definition: {} }),
      await change('vm/web', { parent: 'a' }),
      await change('vm/web', { tags: { 'hivemind-preview': 'R1' } })
    ],
    Array(7).fill(FORBIDDEN)
  )
  t.equal(await change('vm/web', { version: 99 }), 'HIVE_RESOURCE_CHANGED')
  t.equal(await change('vm/web', { name: 'web-2', tags: { 'hivemind-source': 'main' } }), 'ok')
  t.equal(await remove('vm/web-2'), 'ok')
})

t.test('an operator hands a volume to an application, and removes nothing that is in use', async t => {
  const definition = contracts.volumeDefinition(64)
  t.equal(await create(operator(), 'vm', 'volume.old', { definition }), 'ok')
  t.equal(await change('vm/volume.old', { name: 'volume.bank_data', tags: { 'hivemind-app': 'bank' } }), 'ok')
  t.equal(await create(operator(), 'network', 'lan', { definition: { subnet: '10.99.0.0/24' } }), 'ok')
  const box = { driver: 'container', image: 'seed', networks: [{ network: 'lan' }] }
  t.equal(await create(operator(), 'vm', 'box', { definition: box }), 'ok')
  for (const name of ['vm/volume.bank_data', 'network/lan', 'image/seed']) t.equal(await remove(name), DECLINED, name)
  for (const name of ['vm/box', 'network/lan']) t.equal(await remove(name), 'ok', name)
})

t.test('a role that hangs lets no write through', async t => {
  await whileFrozen('placement', async () => {
    t.strictSame(await surprises(CLOSED, FORBIDDEN), [])
  })
  await whileFrozen('placement', async () => {
    t.equal(await create(operator(), 'vm', 'thief', mounting('bank_data'), { deadlineMs: 4_000 }), UNCHECKED)
  })
})

t.test('one token has half of the queue of a role, through all nodes together', async t => {
  const ask = async (who: string): Promise<string> =>
    await codeOf(as(who).askRole({ role: 'placement', ask: 'vm-disks', reads: true, ...PATIENT }))
  let flood = [] as Array<Promise<string>>
  let other = Promise.resolve('')
  let ended = 0
  await whileFrozen('placement', async () => {
    flood = Array.from({ length: 70 }, (_, at) => ask(`viewer at ${at < 10 ? 'b' : 'a'}`).finally(() => ended++))
    await until('the refusals', async () => ended >= 38)
    other = ask('operator at a')
  })
  t.strictSame((await Promise.all(flood)).sort(), [...Array(38).fill('HIVE_BUSY'), ...Array(32).fill('ok')])
  t.strictSame([await other, await ask('viewer at a')], ['ok', 'ok'])
})

t.test('a node without the role still checks and accepts writes above 10,000 resources', async t => {
  for (let batch = 0; batch < 20; batch++) {
    const resources = Array.from({ length: 501 }, (_, at) => ({
      kind: 'shelf',
      name: `s${batch}-${at}`,
      definition: {}
    }))
    await admin().call('resource-batch', { body: { resources } }, PATIENT)
  }
  const remote = as('operator at b')
  await remote.call('resource-show', { params: { name: 'shelf/s19-500' } }, PATIENT)
  const renaming = { params: { name: 'vm/volume.bank_data' }, body: { name: 'volume.mine', dryRun: true } }
  await t.rejects(remote.call('resource-change', renaming, PATIENT), /belongs to the application bank/)
  t.equal(await create(remote, 'vm', 'late', { definition: { driver: 'container', image: 'seed' } }), 'ok')
})

t.test('the kinds of a disabled role wait for it, except for an admin', async t => {
  for (const { name } of OWNERS) await admin().call('role-disable', { params: { name } }, PATIENT)
  // Without a schema in the log, a kind is that of a shipped role only while the role is enabled.
  const hasSchema = ({ kind }: { kind: string }) => OWNERS.some(({ kinds }) => kinds.some(({ name }) => name === kind))
  t.strictSame(await surprises(CLOSED.filter(hasSchema), FORBIDDEN), [])
  t.strictSame(await surprises(OPEN.filter(hasSchema), UNCHECKED), [])
  t.equal(await remove('vm/volume.bank_data'), UNCHECKED)
  t.equal(await create(admin(), 'vm', 'repaired'), 'ok')
})
