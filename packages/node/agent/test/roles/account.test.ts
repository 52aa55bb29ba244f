/**
 * Goal: a role with an account runs as that account in a directory of its own, and cannot read the agent's other files.
 * Where that is impossible it is refused with the reason, and does not run as another account.
 * Method: real role processes under the real supervisors. As root, where other accounts can read the checkout; an agent
 * that is not root is tested in a child process.
 */
import { spawnSync } from 'node:child_process'
import {
  chmodSync,
  existsSync,
  lchownSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { index, nodeId, wallMs } from '@hivemind/base'
import { type Control, type Role, start } from '@hivemind/control'
import t, { type Test } from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { PeerCalls } from '../../src/calls/peer-calls.ts'
import { accountFor } from '../../src/processes/account.ts'
import type { LocalRoleStatus } from '../../src/roles/process/local-status.ts'
import { Roles } from '../../src/roles/roles.ts'

const USER = 'nobody'
const SELF = nodeId('12D3KooWa')
const ACCOUNT = fileURLToPath(new URL('../../src/processes/account.ts', import.meta.url))

interface Place {
  readonly home: string
  readonly code: string
  readonly directory: string
}

/** An agent's data directory with files that a role must not read, and the code of a role beside it. */
function makePlace(t: Pick<Test, 'teardown'>): Place {
  const path = mkdtempSync(join(tmpdir(), 'hm-account-'))
  t.teardown(() => rmSync(path, { recursive: true, force: true }))
  chmodSync(path, 0o755)
  const home = join(path, 'agent')
  const code = join(path, 'code')
  mkdirSync(join(home, 'roles', 'other'), { recursive: true })
  mkdirSync(join(home, 'wal'))
  writeFileSync(join(home, 'wal', '1'), 'entries')
  writeFileSync(join(home, 'agent.log'), 'messages')
  mkdirSync(code)
  writeFileSync(
    join(code, 'index.ts'),
    `import { readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
const read = (path: string): string => { try { return readFileSync(path, 'utf8') } catch (error) { return error.code } }
export const role = defineRole({
  name: 'pages', version: '1.0.0', holders: 'one', config: z.object({ secrets: z.array(z.string()).default([]) }),
  select: () => 0,
  reconcile (_, { config, report }) {
    writeFileSync(resolve('mine'), '')
    report([process.getuid(), process.getgroups().join('+'), process.env.USER, ...config.secrets.map(read)].join())
  }
})`
  )
  return { home, code, directory: join(home, 'roles', 'pages') }
}

const isRoot = process.getuid?.() === 0
/** Why a role cannot run as another account here; false when it can. */
async function skipped(): Promise<string | false> {
  if (!isRoot) return 'only root runs a role as another account'
  const { home, directory } = makePlace(t)
  const places = { what: 'a role', dataDirectory: home, directory, reads: [process.execPath, ACCOUNT] } as const
  return await accountFor(USER, places).then(
    () => false,
    (error: Error) => error.message
  )
}
const skip = await skipped()

function runRole(t: Test, dataDirectory: string, over: Partial<Role>, code: string) {
  const control: Control = start()
  control.members.set(SELF, {
    id: SELF,
    name: 'a',
    addresses: [],
    version: '1',
    wanted: 'member',
    role: '',
    joinedIndex: index(1),
    joinedEpoch: 1 as never,
    joinedAt: wallMs(0)
  })
  const enable = (revision: number, more: Partial<Role> = {}): void =>
    void control.roles.set('pages', {
      id: 'pages',
      version: '1.0.0',
      source: { type: 'path', at: code },
      holders: 0,
      members: [],
      performs: [],
      requires: [],
      bootstrapRequires: [],
      degraded: 'stop',
      watches: { members: false, resources: [] },
      proposes: { events: [], resources: [], keys: [] },
      config: {},
      revision,
      changedIndex: index(5),
      changedAt: wallMs(0),
      grantedIndex: index(5),
      ...over,
      ...more
    })
  enable(1)
  const lines: string[] = []
  const write = (_fields: object, line: string): void => {
    lines.push(line)
  }
  const roles = new Roles({
    backup: {
      create: async () => {
        throw new Error('this node has no log')
      },
      recoveryKeys: () => []
    },
    audit: { admit() {}, record() {} },
    saveApplied: async () => {},
    runsProcesses: () => false,
    reach: async () => {
      throw new Error('there are no other nodes')
    },
    problems: async () => ({ problems: [], complete: true }),
    self: { id: SELF, name: 'a' },
    dataDirectory,
    control: () => control,
    now: () => wallMs(0),
    degraded: () => false,
    stateAge: () => ({ ms: 0, behind: false }),
    isBlocked: () => false,
    log: { info: write, warn: write } as never,
    topics: () => new Map(),
    publish: () => {},
    publishFacts: () => {},
    hostFacts: () => null,
    endedGrants: () => [],
    catchUp: async () => true,
    votersShortOfSpace: () => [],
    silentMs: async () => null,
    keepError() {},
    calls: new PeerCalls(),
    behindNat: () => new Map(),
    storage: { wal: {}, db: {} } as never,
    events: {} as never,
    appliedIndex: {} as never,
    readSecret: async () => {
      throw new Error('there are no secrets')
    },
    writeSecret: async () => {
      throw new Error('there are no secrets')
    },
    broadcasts: { send: async () => 0, listen: () => () => {} },
    request: async () => {
      throw new Error('no request is expected')
    }
  })
  t.teardown(async () => {
    await roles.stop()
  })
  const awaitStatus = async (holds: (status: LocalRoleStatus) => boolean): Promise<LocalRoleStatus> =>
    await until(String(holds), () => {
      const status = roles.localStatus('pages', true)
      if (status === null || !holds(status)) throw new Error(`the status is ${JSON.stringify(status)}`)
      return status
    })
  return { roles, enable, awaitStatus, lines }
}

t.test('a role runs as its account in its own directory, and cannot read files outside it', { skip }, async t => {
  const { home, code, directory } = makePlace(t)
  mkdirSync(directory)
  writeFileSync(join(directory, 'kept'), 'from an earlier run')
  const beside = join(home, 'beside')
  writeFileSync(beside, '')
  symlinkSync(beside, join(directory, 'link'))
  symlinkSync(join(home, 'wal'), join(directory, 'directory-link'))
  const secrets = [join(home, 'agent.log'), join(home, 'wal', '1'), join(home, 'roles', 'other', 'x')]
  const node = runRole(t, home, { user: USER, config: { secrets } }, code)
  const status = await node.awaitStatus(({ state }) => state === 'ready')
  const { uid, gid } = statSync(join(directory, 'mine'))
  t.equal(status.report, `${uid},${gid},${USER},EACCES,EACCES,EACCES`)
  t.not(uid, 0)
  const owners = [statSync(directory).uid, statSync(join(directory, 'kept')).uid]
  t.same(owners, [uid, uid], 'files of an earlier run now belong to it')
  t.equal(statSync(beside).uid, 0, 'a link is not followed')
  t.equal(statSync(join(home, 'wal', '1')).uid, 0, 'nor is a link to a directory')
  t.match(await node.roles.inspection.describe({ type: 'path', at: code }, {}, USER), {
    name: 'pages',
    version: '1.0.0'
  })

  node.enable(2, { user: undefined } as never)
  const again = await node.awaitStatus(({ state, report }) => state === 'ready' && report.startsWith('0'))
  t.match(again.report, /^0,/)

  lchownSync(directory, 1, 1)
  node.enable(3)
  const another = await node.awaitStatus(({ state }) => state === 'refused')
  t.match(another.problem, /belongs to uid 1; move it away/, 'files of another account are not taken over')
})

t.test('a role whose account is missing, or cannot read its code, is refused with the reason', { skip }, async t => {
  const { home, code, directory } = makePlace(t)
  const node = runRole(t, home, { user: 'no-such-account' }, code)
  const status = await node.awaitStatus(({ state }) => state === 'refused')
  t.match(status.problem, /^HIVE_ROLE_USER: there is no account "no-such-account" on this node/)
  t.equal(status.pid, null)
  t.match(node.lines, [/HIVE_ROLE_USER/])
  chmodSync(code, 0o700)
  node.enable(2, { user: USER })
  const denied = await node.awaitStatus(({ problem }) => problem.includes('may not'))
  t.match(denied, { state: 'refused', problem: new RegExp(`cannot run as "${USER}" here: it may not read ${code}`) })
  t.equal(statSync(home).mode & 0o777, 0o755, 'no permission was changed')
  t.notOk(existsSync(join(directory, 'mine')))
  await t.rejects(node.roles.inspection.describe({ type: 'path', at: code }, {}, USER), { code: 'HIVE_ROLE_USER' })
  chmodSync(code, 0o755)
  node.enable(3, { user: USER })
  await node.awaitStatus(({ state }) => state === 'ready')
})

t.test('an agent that is not root runs roles only as itself, and changes no permission', { skip }, async t => {
  const { home, directory } = makePlace(t)
  const before = statSync(home).mode
  t.equal(await accountFor('root', { what: 'a role', dataDirectory: home, directory, reads: [] }), null)
  const program = `import { accountFor } from ${JSON.stringify(ACCOUNT)}
const places = { what: 'a role', dataDirectory: '/nowhere', directory: '/nowhere/roles/x', reads: [] }
const say = user => accountFor(user, places).then(found => String(found), error => error.code + ' ' + error.message)
process.stdout.write([await say('nobody'), await say('root')].join('\\n'))`
  const words = ['--conditions=hivemind-src', '--input-type=module', '-e', program]
  const { stdout, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8', uid: 65_534, gid: 65_534 })
  t.match(stdout, /^null\nHIVE_ROLE_USER the agent runs as uid 65534, but only a root agent/, stderr)
  t.equal(statSync(home).mode, before)
})
