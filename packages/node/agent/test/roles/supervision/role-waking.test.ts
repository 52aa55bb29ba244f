/** A sleeping role wakes for a task, works only under a new lease, and holds up no successor. Real processes. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { clusterId, index, term, wallMs } from '@hivemind/base'
import { type Control, type Draft, type Role, step } from '@hivemind/control'
import { bootMs } from '@hivemind/role/protocol'
import { identityOf, isAlive } from '@hivemind/system'
import t, { type Test } from 'tap'
import { LEASE_MS } from '../../../src/roles/supervision/role-leases.ts'
import { makeNode, role, root, until, writeRole } from '../../fixtures/role-node.ts'

const FENCE = 7

const code = writeRole(
  'sleeper',
  `
import { existsSync } from 'node:fs'
const hasFault = name => existsSync(${JSON.stringify(root)} + '/' + name)
function hang () {
  console.log('hangs as ' + process.pid)
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
}
if (hasFault('crash-at-start')) process.exit(3)
if (hasFault('hang-at-start')) hang()
export const role = defineRole({
  name: 'sleeper', version: '1.2.0', holders: 'one', config: z.object({}), watches: { members: true },
  select: ({ members }) => members.map(({ name }) => name).join(),
  reconcile: (names, { log }) => hasFault('hang-at-work') ? hang() : log('info', 'sees ' + names),
  sleep: {
    until: ({ log }) => { log('info', 'consents'); return Infinity },
    save: () => true,
    restore: () => console.log('has loaded')
  },
  actions: { yawn: { about: 'Yawns.', input: z.object({}), run: () => 'yawned' } }
})`
)

/** A node whose role has fallen asleep. The role has a lease, unless `over` says otherwise. */
async function sleepingNode(t: Test, over: Partial<Role> = {}) {
  rmSync(join(root, 'roles'), { recursive: true, force: true }) // It would release what the last test's node held.
  const quorum = { confirms: true, requests: 0 }
  const node = makeNode({
    quietMs: 50,
    catchUp: async () => {
      quorum.requests++
      return quorum.confirms
    }
  })
  const { roles, control, lines } = node
  t.teardown(async () => await roles.stop())
  node.enable(
    role('sleeper', code, {
      watches: { members: true, resources: [] },
      actions: [{ name: 'yawn', about: 'Yawns.', repeatable: false }],
      ...over
    })
  )
  node.grant('sleeper', FENCE)
  const status = () => roles.localStatus('sleeper', true)
  await until('its sleep', () => status()?.asleep)
  const wake = (): void => {
    for (const [id, one] of control.members) control.members.set(id, { ...one, name: 'b' })
  }
  return {
    ...node,
    quorum,
    status,
    wake,
    wakeWith(fault: string): void {
      writeFileSync(join(root, fault), '')
      t.teardown(() => rmSync(join(root, fault)))
      wake()
    },
    /** Wait until a process hangs. @returns a function that tells whether it is still there */
    async hanging(): Promise<() => boolean> {
      const pid = await until('its hang', () => /hangs as (\d+)/.exec(lines.join())?.[1])
      const identity = identityOf(Number(pid))
      return () => identity !== null && isAlive(identity)
    },
    /** End the grant. @returns the fence for which the node tells the next holder not to wait */
    async handOver(): Promise<number> {
      node.grant('sleeper', null)
      return Number(Buffer.from(await until('its release', () => node.nodeFacts.get('released/sleeper'))).toString())
    }
  }
}

function apply(control: Control, draft: Pick<Draft, 'type' | 'body'>): void {
  const envelope = {
    version: 1,
    txid: '',
    actor: '',
    cause: '',
    reason: '',
    trace: '',
    session: '',
    sequence: 0,
    at: wallMs(1),
    ...draft
  }
  const { error } = step(control, { index: index(control.appliedIndex + 1), term: term(1), kind: 'command', envelope })
  if (error !== null) throw new Error(error.message)
}

t.test('a task wakes a role, which stays awake however late the node applies the start of the task', async t => {
  // Without a lease, an overloaded machine cannot end its process.
  const { control, conditions, drafts, lines, status } = await sleepingNode(t, { degraded: 'continue' })
  const written = async (type: string): Promise<Draft> => await until(type, () => drafts.find(one => one.type === type))
  conditions.behind = true
  control.cluster = { id: clusterId('c'), name: 'test', createdAt: wallMs(0) }
  control.appliedIndex = index(7) // The task is entry 8, and the leader of this node gives every write the index 9.
  apply(control, {
    type: 'task-added',
    body: {
      id: 'T1',
      role: 'sleeper',
      action: 'yawn',
      input: {},
      members: [],
      any: true,
      queue: '',
      holds: false,
      triesMax: 1
    }
  })
  const begun = await written('task-begun')
  lines.length = 0
  await until('chances to sleep', () => status()?.asleep ?? lines.filter(line => line === 'consents').length >= 3)
  apply(control, begun)
  const reported = await written('task-reported')
  t.has(reported.body, { task: 'T1', attempt: 1, outcome: 'done', result: 'yawned', problem: '' })
  apply(control, reported)
  await until('its next sleep', () => status()?.asleep)
})

t.test('the lease of a sleeping role runs out, and the role works again only under a new one', async t => {
  const { quorum, lines, status, wake } = await sleepingNode(t)
  quorum.confirms = false
  quorum.requests = 0
  const endMs = bootMs() + LEASE_MS
  await until('the end of its lease', () => bootMs() > endMs)
  t.equal(quorum.requests, 0, 'nothing is renewed while it sleeps')

  wake()
  await until('its process', () => lines.includes('has loaded'))
  const { pid } = status()!
  quorum.requests = 0
  await until('failed renewals', () => quorum.requests >= 3)
  t.notOk(lines.includes('sees b'))
  t.has(status(), { pid }, 'its process waits')

  quorum.confirms = true
  await until('its work', () => lines.includes('sees b'))
  t.has(status(), { fence: FENCE })
})

t.test('a holder that crashes as it wakes stops showing as ready, and gives up its lease with its grant', async t => {
  const { status, wakeWith, handOver } = await sleepingNode(t)
  wakeWith('crash-at-start')
  await until('its crash', () => status()?.lastEnd === 'it exited with code 3')
  t.match(status()?.state, /^(waiting|starting)$/)
  t.ok(status()?.crashes)
  t.equal(await handOver(), FENCE)
})

t.test('a holder that hangs as it wakes is killed when its grant ends, and gives up its lease', async t => {
  const { lines, wakeWith, hanging, handOver } = await sleepingNode(t)
  wakeWith('hang-at-start')
  const isThere = await hanging()
  t.equal(await handOver(), FENCE)
  t.notOk(isThere())
  t.notMatch(lines.join(), 'did not respond', 'the agent did not wait until it noticed the hang')
})

t.test('a holder that hangs at work after a sleep ends with its lease, even under a frozen agent', async t => {
  const { wakeWith, hanging } = await sleepingNode(t)
  wakeWith('hang-at-work')
  const isThere = await hanging()
  // This process is the agent. While it blocks, it can neither renew the lease nor kill the role.
  const never = new Int32Array(new SharedArrayBuffer(4))
  for (const endMs = bootMs() + 60_000; isThere() && bootMs() < endMs;) Atomics.wait(never, 0, 0, 50)
  t.notOk(isThere())
})

t.test('a holder that keeps crashing as it wakes offers its role to other nodes', async t => {
  const { wakeWith, nodeFacts } = await sleepingNode(t)
  wakeWith('crash-at-start')
  t.equal(Buffer.from(await until('its offer', () => nodeFacts.get('failed/sleeper'))).toString(), String(FENCE))
})

t.test('a sleeping role that is restarted is not ready until it has reconciled', async t => {
  const { roles, lines, status } = await sleepingNode(t)
  lines.length = 0
  roles.restart('sleeper')
  await until('its readiness', () => status()?.state === 'ready')
  t.ok(lines.includes('sees a'))
})
