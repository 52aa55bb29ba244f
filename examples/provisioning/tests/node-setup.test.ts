/** The setup and the teardown, against the registry. Scripts stand in for the programs that change a machine. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { harness } from '@hivemind/role/harness'
import { role } from '../node-setup/index.ts'
import { createRegistry } from '../registry.ts'

const PROGRAMS = {
  nft: 'grep chain > firewall || rm firewall',
  useradd: 'echo "$4:x:900:900:$3:/:/bin/sh" > account',
  userdel: 'rm account',
  getent: 'cat account'
}

test('a failed teardown leaves the node protected, and the next one undoes everything', async t => {
  const folder = mkdtempSync(join(tmpdir(), 'node-setup-'))
  const path = (name: string): string => join(folder, name)
  for (const [name, code] of Object.entries(PROGRAMS))
    writeFileSync(path(name), `#!/bin/sh\ncd ${folder}\n${code}`, { mode: 0o755 })
  process.env['PATH'] = `${folder}:${process.env['PATH']}`
  const server = createRegistry(folder).listen(0, '127.0.0.1')
  t.after(() => server.close(() => rmSync(folder, { recursive: true })))
  await once(server, 'listening')
  const state = () => [existsSync(path('firewall')), existsSync(path('account')), readdirSync(path('registered'))]

  const registry = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const node = harness(role, { self: { id: 'd1', name: 'd' }, config: { registry } })
  await node.grant().settled()
  assert.deepEqual([node.isPrepared, state()], [true, [true, true, ['d1']]])

  writeFileSync(path('maintenance'), '')
  await assert.rejects(node.leave(), /503/)
  assert.deepEqual(state(), [true, true, ['d1']])
  rmSync(path('maintenance'))
  await node.leave()
  assert.deepEqual(state(), [false, false, []])
})
