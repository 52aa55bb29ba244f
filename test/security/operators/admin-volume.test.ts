/**
 * Goal: an operator cannot read the volume of an admin-only application. Method: one real agent with runc. The
 * application writes a marker file, and the image of the operator prints that file if it finds it.
 *
 * Roles: deployer, host, hypervisor.
 */
import { readFileSync } from 'node:fs'
import { type Client, connect } from '@hivemind/api'
import { sendSignal } from '@hivemind/system'
import t from 'tap'
import { dockerArchive } from '../../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { codeOf } from '../../rig/clients/calls.ts'
import { enterOwnNetwork, freePort, until } from '../../rig/index.ts'
import { applyFile, appSite, appsUnavailable } from '../../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t, own: 'a' })
const VOLUME = { params: { name: 'vm/volume.bank_data' } }
const PATIENT = { deadlineMs: 60_000 }
let operator: Client
t.teardown(() => {
  operator?.close()
})

const reader = (name: string, volume: string) => ({
  kind: 'vm',
  name,
  definition: { driver: 'container', image: 'box', memoryMiB: 32, volumes: [{ name: volume, path: '/data' }] }
})

/** Start a guest. @returns what it finds in the marker file */
async function readBy(guest: string): Promise<string> {
  await site.run(`vm start ${guest}`)
  return await until(`the output of ${guest}`, async () => /found (\w+)/.exec(await site.run(`vm logs ${guest}`))?.[1])
}

t.test('an admin-only application writes a marker into its volume', async t => {
  await site.init('a')
  await site.run('role enable hypervisor --set reservedMiB=0')
  await until('the hypervisor', async () => /container/.test(await site.run('role facts hypervisor -o json')))
  const script = 'echo found $(/bin/busybox cat /data/marker || echo nothing); exec /bin/busybox sleep 999'
  await site.run(
    `image import box ${site.write(
      'box.tar',
      dockerArchive({ Cmd: ['/bin/busybox', 'sh', '-c', script] }, [
        [{ type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') }]
      ])
    )}`
  )
  const { client } = site.living
  const { item: box } = await client.call('resource-show', { params: { name: 'image/box' } })
  const { code } = await applyFile(
    site,
    site.write(
      'compose.yaml',
      `name: bank
services:
  db:
    image: box@sha256:${box.definition['sha256']}
    command: [/bin/busybox, sh, -c, "echo gold > /data/marker; exec /bin/busybox sleep 999"]
    cap_add: [NET_ADMIN]
    mem_limit: 32M
    stop_grace_period: 1s
    storage_opt: { size: 64M }
    volumes: [data:/data]
volumes:
  data: { x-hivemind: { size: 64M } }
`
    ),
    ['--yes']
  )
  t.equal(code, 0)
  const { item } = await client.call('https-set', { body: { on: true, listen: `127.0.0.1:${await freePort()}` } })
  const token = (await site.run('access-token create o --permission operator')).trim()
  operator = connect({ addr: item.url, certificate: item.certificate, token })
})

t.test('an operator does not mount it while the queue of placement is full', async t => {
  const { client } = site.living
  const query = { role: 'placement', ask: 'vm-disks', reads: true, ...PATIENT }
  await client.askRole(query)
  const pid = Number((await client.call('role-show', { params: { name: 'placement' } })).item.here?.pid ?? NaN)
  sendSignal(pid, 'SIGSTOP')
  const queue = Array.from({ length: 65 }, () => codeOf(client.askRole(query)))
  t.equal(await Promise.race(queue), 'HIVE_BUSY')
  const code = await codeOf(
    operator.call('resource-create', { body: reader('early', 'bank_data') }, { deadlineMs: 6_000 })
  )
  sendSignal(pid, 'SIGCONT')
  await Promise.all(queue)
  t.equal(code === 'ok' ? await readBy('early') : code, 'HIVE_ROLE_UNCHECKED')
})

/** Send the two requests of `volume discard`. */
async function discardAsOperator(name: string): Promise<string> {
  const params = { name: 'placement', ask: 'volume-discard' }
  const { item } = await operator.call('role-look', { params, query: { input: JSON.stringify({ name }) } }, PATIENT)
  const { on, ...input } = item.answer as { on: string; vm: string; force: boolean }
  return await operator
    .call('role-ask', { params: { name: 'hypervisor', ask: 'discard' }, body: { input, on } }, PATIENT)
    .then(
      () => 'ok',
      (error: Error) => error.message
    )
}

t.test('an operator does not discard the disk that an admin needs to undo a restore', async t => {
  await site.run('app restore bank --empty data --yes')
  await until('the kept disk', async () => /bank_data/.test(await site.run('volume disks')))
  t.match(await discardAsOperator('bank_data'), /only an admin may discard its kept disks/)
  await site.run('app restore bank --undo --yes')
  await until('the empty disk', async () => /bank_data/.test(await site.run('volume disks')))
  await t.resolves(site.run('volume discard bank_data --yes'), 'an admin discards it')
})

t.test('an operator does not get its disk by removing the resource and creating it again', async t => {
  const {
    item: { id, parent, definition }
  } = await operator.call('resource-show', VOLUME)
  t.equal(await codeOf(operator.call('resource-remove', VOLUME, PATIENT)), 'HIVE_ROLE_DECLINED')
  await site.run('app remove bank --yes')
  await site.run('volume remove bank_data')
  await until('the kept disk', async () => /bank_data/.test(await site.run('volume disks')))
  t.match(await discardAsOperator('bank_data'), /only an admin may discard its kept disks/)
  const body = { id, parent, kind: 'vm', name: 'volume.mine', definition: { ...definition, adopted: 'x' } }
  t.equal(await codeOf(operator.call('resource-create', { body }, PATIENT)), 'HIVE_API_FORBIDDEN')
  await site.run('volume define mine --size 64M')
  await operator.call('resource-create', { body: reader('thief', 'mine') }, PATIENT)
  t.equal(await readBy('thief'), 'nothing')
})

t.test('a guest that has named the volume while it did not exist does not get it', async t => {
  await operator.call('resource-create', { body: reader('patient', 'bank_data') }, PATIENT)
  await site.run('vm adopt volume.bank_data')
  t.match(await site.try('vm start patient'), { code: 1, stderr: /the volume bank_data is admin-only/ })
})

t.test('an admin still finds the marker', async t => {
  await site.run('vm define heir --driver container --image box --memory 32M --volume bank_data:/data')
  t.equal(await readBy('heir'), 'gold')
})
