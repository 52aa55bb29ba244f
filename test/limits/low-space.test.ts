/**
 * Goal: events, the code of roles and refused calls cannot use up the space that an admin needs to stop them.
 * Method: the voters have small disks, and a plain node appends large events until they are refused. Needs root.
 *
 * Roles: host.
 */
import { randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from '@hivemind/api'
import type { HivemindError } from '@hivemind/base'
import t, { type Test } from 'tap'
import { Image, imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { freePort, type Node, Site, until } from '../rig/index.ts'

const MIB = 1024 * 1024
const skip = imagesUnavailable('ext4')

/** Another file takes all but 70 MiB of each voter's disk, and can be deleted. */
async function startCluster(t: Test, voters: number) {
  const site: Site = new Site({
    t,
    timeout: '60s',
    each: name => ({ dataDir: join(disks.get(name)?.path ?? site.directory, name) })
  })
  // Not the option `diskMiB`, because the disks are filled before the agents start.
  const disks = new Map([...'abc'.slice(0, voters)].map(name => [name, new Image(site.disks, 'ext4', 160)]))
  const deletions = [...disks.values()].map(disk => disk.fill(70 * MIB))
  await site.voters(voters)
  return { site, plain: await site.join('p', 'a'), disks: [...disks.values()], deletions }
}

/** @returns how many events were acknowledged, and the errors of the producers */
async function flood({ client }: Node): Promise<{ count: number; codes: string[] }> {
  let count = 0
  const codes = await Promise.all(
    Array.from({ length: 8 }, async () => {
      try {
        for (; ; count++)
          await client.log.append({ type: 'flood', payload: 'x'.repeat(500_000) }, { deadlineMs: 60_000 })
      } catch (error) {
        return (error as HivemindError).code
      }
    })
  )
  return { count, codes: [...new Set(codes)] }
}

for (const voters of [1, 3]) {
  t.test(`with ${voters} full voters, events are refused and admins still write`, { skip }, async t => {
    const { site, plain, disks, deletions } = await startCluster(t, voters)
    await site.a.run('access-token create producer --permission operator')
    const { count, codes } = await flood(plain)
    t.strictSame(codes, ['HIVE_LOW_SPACE'])
    t.ok(count > 20, `${count} events were accepted`)

    t.match((await site.a.try('log append --type flood 1 --dry-run')).stderr, /error HIVE_LOW_SPACE/)
    t.match((await site.a.try('log append --type flood 1')).stderr, /voters? [abc].* nearly full.*Free some space/s)
    t.match((await site.node('p').try('resource create note mine')).stderr, /HIVE_LOW_SPACE/)
    await site.a.run('access-token revoke producer')
    await site.a.run('resource create note admins')
    await site.a.run('role enable host')
    t.match((await site.node('p').try('problems')).stdout, /nearly full, so the cluster refuses events/)

    // A start gives some space back, which must not be enough by chance.
    for (const disk of disks) disk.fill(25 * MIB)
    await site.a.restart()
    await site.leader()
    t.match((await site.a.try('log append --type flood 1')).stderr, /HIVE_LOW_SPACE/, 'also after a restart')
    t.equal((await site.a.client.call('state-export')).item.state['eventCount'], count)

    for (const deleteFile of deletions.slice(0, 2)) deleteFile()
    await until(
      'the end of the problem',
      async () => !/refuses events/.test((await site.node('p').try('problems')).stdout)
    )
    await until('an append', async () => (await site.node('p').try('log append --type flood 1')).code === 0)
  })
}

const ROLE = `import { defineRole } from '@hivemind/role'
export const role = defineRole({ name: 'large', version: '1.0.0', holders: 'every', reconcile () {} })`

t.test('archives and the records of refused calls leave the last space to the log', { skip }, async t => {
  const { site, disks } = await startCluster(t, 1)
  const { dataDir } = site.a
  const folder = site.path('large')
  mkdirSync(folder)
  writeFileSync(join(folder, 'index.ts'), ROLE)
  const enableWith = async (bytes: number) => {
    writeFileSync(join(folder, 'data'), randomBytes(bytes))
    return await site.a.try(`role enable ${folder}`)
  }
  const token = (await site.a.run('access-token create reader --permission viewer')).trim()
  await site.a.run(`agent https on --listen 127.0.0.1:${await freePort()}`)
  const { url, certificate } = JSON.parse((await site.a.try('agent https --json')).stdout).item
  const reader = connect({ addr: url, certificate, token })
  t.teardown(() => reader.close())

  disks[0]!.fill(30 * MIB)
  t.match((await enableWith(20 * MIB)).stderr, /HIVE_ROLE_CODE: there is no room .* on the disk of a; free some space/)
  t.equal((await enableWith(1)).code, 0, 'a small role is enabled on a nearly full disk')

  disks[0]!.fill(12 * MIB)
  const log = join(dataDir, 'agent.log')
  const refuse = async () => await reader.call('task-cancel', { params: { id: 'x' }, body: {} }).catch(() => {})
  while (statSync(log).size < 2 * MIB && statSync(`${log}.1`, { throwIfNoEntry: false }) === undefined)
    await Promise.all(Array.from({ length: 50 }, refuse))
  t.ok(statSync(log).size < 2 * MIB, 'the log of the agent is rotated early')
  t.notMatch(readFileSync(join(dataDir, 'audit.log'), 'utf8'), /call-refused/)
  await site.a.run('access-token revoke reader')
})
