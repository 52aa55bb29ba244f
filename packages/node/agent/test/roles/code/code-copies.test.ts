/** Goal: a role can be enabled through any node, also when the voter that does it has not got its code yet. */
import { createHash } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type NodeId, nodeId } from '@hivemind/base'
import { start } from '@hivemind/control'
import t, { type Test } from 'tap'
import { RoleCode } from '../../../src/roles/code/role-code.ts'
import { callsOf, dispatcherOf } from '../../fixtures/calls.ts'

const VOTERS = ['a', 'b', 'c'].map(nodeId)
const ARCHIVE = Buffer.from('the code of a role')
const SHA256 = createHash('sha256').update(ARCHIVE).digest('hex')

/** Agents in one process. */
function agents(t: Test): ReadonlyMap<NodeId, RoleCode> {
  const control = { ...start(), voters: VOTERS }
  for (const id of VOTERS) control.members.set(id, { id, name: id, addresses: [], version: '0.1.1' } as never)
  const all = new Map<NodeId, RoleCode>()
  for (const self of VOTERS) {
    const dataDirectory = mkdtempSync(join(tmpdir(), 'hm-code-'))
    const log = { info: () => {}, warn: () => {} } as never
    const code = new RoleCode({
      self: { id: self, name: self },
      dataDirectory,
      control: () => control,
      log,
      calls: callsOf(self, to => dispatcherOf({ self: to, control }, all.get(to)?.handlers ?? {}))
    })
    t.teardown(() => {
      code.stop()
      rmSync(dataDirectory, { recursive: true })
    })
    all.set(self, code)
  }
  return all
}

t.test('a voter without the archive fetches it from another one', async t => {
  const [first, second] = [...agents(t).values()] as [RoleCode, RoleCode]
  await t.rejects(second.share(SHA256, 1_000), { code: 'HIVE_ROLE_CODE' }, 'nobody has it')
  await first.receive(SHA256, ARCHIVE.length, 0, ARCHIVE)
  t.match(await second.share(SHA256, 10_000), { bytes: ARCHIVE.length, enough: true })
})
