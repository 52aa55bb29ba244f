/**
 * Goal: a role can be enabled through any node, also when the voter that does it has not got its code yet. A voter
 * keeps archives only for those who may enable roles, within its limit, and not for ever.
 */
import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { newAccessToken } from '@hivemind/api/internal'
import { LIMITS, type NodeId, nodeId, wallMs } from '@hivemind/base'
import { nameKey, start } from '@hivemind/control'
import t, { type Test } from 'tap'
import { RoleCode } from '../../../src/roles/code/role-code.ts'
import { callsOf, dispatcherOf } from '../../fixtures/calls.ts'

const VOTERS = ['a', 'b', 'c'].map(nodeId)
const MEMBER = nodeId('p')
const ARCHIVE = Buffer.from('the code of a role')
const SHA256 = createHash('sha256').update(ARCHIVE).digest('hex')

/** Agents in one process: three voters and a plain member. `folder` has the archives of the first voter. */
function agents(t: Test) {
  const control = { ...start(), voters: VOTERS }
  for (const id of [...VOTERS, MEMBER])
    control.members.set(id, { id, name: id, addresses: ['192.0.2.1:7400'] } as never)
  control.settings.set('members.write', { id: 'members.write', value: 'own' } as never)
  const all = new Map<NodeId, RoleCode>()
  const directories: string[] = []
  for (const self of control.members.keys()) {
    const dataDirectory = mkdtempSync(join(tmpdir(), 'hm-code-'))
    directories.push(dataDirectory)
    const log = { info: () => {}, warn: () => {} } as never
    const code = new RoleCode({
      self: { id: self, name: self },
      dataDirectory,
      control: () => control,
      now: () => wallMs(Date.now()),
      log,
      calls: callsOf(self, to => dispatcherOf({ self: to, control }, all.get(to)?.handlers ?? {}))
    })
    t.teardown(() => {
      code.stop()
      rmSync(dataDirectory, { recursive: true })
    })
    all.set(self, code)
  }
  const [first, second, , member] = [...all.values()] as [RoleCode, RoleCode, RoleCode, RoleCode]
  const folder = join(directories[0]!, 'role-code')
  mkdirSync(folder)
  const addToken = (name: string, fields: object): string => {
    const { text, hash } = newAccessToken(name)
    const definition = { hash, permission: 'admin', owner: '', expiresAt: Date.now() + 3_600_000, ...fields }
    control.resources.set(name, { kind: 'access-token', name, definition } as never)
    control.keys.set(nameKey('access-token', name), { resource: name } as never)
    return text
  }
  return { first, second, member, folder, addToken }
}

/** Sparse files, as interrupted transfers have left them. */
function leaveUnfinished(folder: string, count: number, bytes: number): void {
  for (let number = 0; number < count; number++) {
    const path = join(folder, `${String(number).padStart(64, '0')}.part`)
    writeFileSync(path, '')
    truncateSync(path, bytes)
  }
}

t.test('a voter without the archive fetches it from another one', async t => {
  const { first, second } = agents(t)
  await t.rejects(second.share(SHA256, 1_000), { code: 'HIVE_ROLE_CODE' }, 'nobody has it')
  await first.receive(SHA256, ARCHIVE.length, 0, ARCHIVE)
  t.match(await second.share(SHA256, 10_000), { bytes: ARCHIVE.length, enough: true })
})

t.test('voters keep the archive of a plain member only with a valid token of an admin', async t => {
  const { member, folder, addToken } = agents(t)
  await member.receive(SHA256, ARCHIVE.length, 0, ARCHIVE)
  const insufficient = [
    undefined,
    newAccessToken('unknown').text,
    addToken('operator', { permission: 'operator' }),
    addToken('expired', { expiresAt: 1 }),
    addToken('elsewhere', { from: ['198.51.100.0/24'] })
  ]
  for (const token of insufficient) {
    const { copies, enough } = await member.share(SHA256, 10_000, token)
    t.equal(enough, false)
    for (const { problem } of copies) t.match(problem, /p does not vote/)
  }
  t.strictSame(readdirSync(folder), [])
  t.equal((await member.share(SHA256, 10_000, addToken('admin', { from: ['192.0.2.0/24'] }))).enough, true)
})

for (const [count, bytes] of [
  [16, LIMITS.codeArchiveBytesMax],
  [4_096, 1]
] as const) {
  t.test(`${count} unfinished archives of ${bytes} bytes reach the limit, so one makes room for the next`, async t => {
    const { first, folder } = agents(t)
    leaveUnfinished(folder, count, bytes)
    t.equal(first.usage(SHA256).storedBytes, count * bytes)
    await first.receive(SHA256, ARCHIVE.length, 0, ARCHIVE)
    t.equal(first.usage(SHA256).storedBytes, (count - 1) * bytes + ARCHIVE.length)
  })
}

t.test('an upload cannot grow beyond the limit after its first part', async t => {
  const { first } = agents(t)
  await first.receive(SHA256, 2, 0, Buffer.from('x'))
  await t.rejects(first.receive(SHA256, LIMITS.codeArchiveBytesMax + 1, 1, ARCHIVE), { code: 'HIVE_ROLE_CODE' })
})

t.test('a voter counts what arrives, and not the size that the caller has announced', async t => {
  const { first, second, folder } = agents(t)
  const archive = Buffer.alloc(1024 * 1024)
  const sha256 = createHash('sha256').update(archive).digest('hex')
  await second.receive(sha256, archive.length, 0, archive)
  leaveUnfinished(folder, 1, LIMITS.codeStoredBytesMax - archive.length / 2)
  await Readable.from(first.handlers['role-code-keep']({ sha256, bytes: 1 }, VOTERS[1]!, AbortSignal.any([]))).toArray()
  t.strictSame(readdirSync(folder), [`${sha256}.tgz`])
})

t.test('an unfinished archive is deleted an hour after its last part', async t => {
  const { first, folder } = agents(t)
  t.teardown(() => Reflect.deleteProperty(performance, 'now'))
  const filesAt = (minute: number): readonly string[] => {
    performance.now = () => minute * 60_000
    first.reconcile()
    return readdirSync(folder)
  }
  const send = async (from: number) => await first.receive(SHA256, 3, from, Buffer.from('x'))
  await send(0)
  filesAt(0)
  await send(1)
  filesAt(30)
  t.strictSame(filesAt(61), [`${SHA256}.part`])
  t.strictSame(filesAt(91), [])
})
