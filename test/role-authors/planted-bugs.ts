/** A role with one planted bug, and the line at which its author must be told to look. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePort } from '../rig/ports.ts'

const SOUND = {
  reconcile: '',
  action: 'return null',
  consumer: ''
} as const

export interface Bug {
  readonly name: string
  readonly part: keyof typeof SOUND
  /** One line. `PORT` is a port on which nothing listens. */
  readonly code: string
  /** What the output must say besides the line: the cause of the error. */
  readonly says: RegExp
}

const THROW = "throw new Error('planted', { cause: new Error('its cause') })"
/** With a body, the socket is opened after the call has returned. */
const FETCH = "await fetch('http://127.0.0.1:PORT', { method: 'PUT', body: 'x' })"
const REFUSED = /connect ECONNREFUSED 127\.0\.0\.1/

export const BUGS: readonly Bug[] = [
  { name: 'throws', part: 'reconcile', code: THROW, says: /its cause/ },
  { name: 'acts', part: 'action', code: THROW, says: /its cause/ },
  { name: 'consumes', part: 'consumer', code: THROW, says: /its cause/ },
  { name: 'rejects', part: 'reconcile', code: `void (async () => { ${THROW} })()`, says: /its cause/ },
  { name: 'fetches', part: 'reconcile', code: FETCH, says: REFUSED },
  { name: 'connects', part: 'reconcile', code: "await once(connect(PORT, '127.0.0.1'), 'connect')", says: REFUSED }
]

const roleCode = (name: string, code: Readonly<Record<Bug['part'], string>>): string => `
import { once } from 'node:events'
import { connect } from 'node:net'
import { defineRole } from '@hivemind/role'
import * as z from 'zod'
export const role = defineRole({
  name: '${name}', version: '1.0.0', holders: 'every', config: z.object({}), select: () => null,
  async reconcile () {
    ${code.reconcile}
  },
  actions: { work: { about: 'works', needs: 'operator', input: z.object({}), async run () {
    ${code.action}
  } } },
  consumes: { orders: { events: { '${name}.ordered': z.unknown() }, async apply () {
    ${code.consumer}
  } } }
})`

/** The server stays open when the test fails, as a database connection would. */
const testCode = (name: string): string => `
import assert from 'node:assert/strict'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { harness } from '@hivemind/role/harness'
import { role } from './index.ts'
test('it works', async () => {
  const server = process.env.WITH_SERVER && createServer().listen(0, '127.0.0.1')
  const cluster = harness(role).grant()
  await cluster.settled()
  assert.equal((await cluster.act('work')).outcome, 'done')
  cluster.append('${name}.ordered')
  await cluster.deliver()
  await cluster.stop()
  server?.close()
})`

/** Write the role and its test. @returns its directory, and a pattern for the file and line of the bug */
export async function plant(bug: Bug, parent: string): Promise<{ readonly directory: string; readonly line: RegExp }> {
  const directory = join(parent, bug.name)
  const planted = bug.code.replace('PORT', String(await freePort()))
  const code = roleCode(bug.name, { ...SOUND, [bug.part]: planted })
  mkdirSync(directory, { recursive: true })
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ name: bug.name, version: '1.0.0', type: 'module' }))
  writeFileSync(join(directory, 'index.ts'), code)
  writeFileSync(join(directory, 'index.test.ts'), testCode(bug.name))
  const row = code.split('\n').findIndex(text => text.includes(planted)) + 1
  return { directory, line: new RegExp(`/index\\.ts:${row}:\\d+`) }
}
