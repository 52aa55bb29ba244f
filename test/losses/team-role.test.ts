/**
 * Goal: the cluster refuses the losses that a team's role names, however they are ordered, and an admin can still
 * repair that role when it hangs. Method: a voter `a`, and a member `b` that holds a role whose doors have locks.
 */
import { rmSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { ran } from '../../packages/node/cli/test/running.ts'
import { Site } from '../rig/index.ts'
import { checkEveryWay, type LossCase } from './ways.ts'

const site = new Site({ t })
/** While this file exists, the hook hangs in every process. */
const HANG = site.path('hang')

const ROLE = `import { existsSync } from 'node:fs'
import { defineAsk, defineRole } from '@hivemind/role'
import { z } from 'zod'
const options = { needs: 'operator', dryRun: true, announces: true }
let node
export const role = defineRole({
  name: 'doors', version: '1.0.0', holders: 'every', kinds: { door: { type: 'object' } },
  config: z.object({ alarm: z.boolean().default(true) }),
  watches: { resources: ['door'] }, proposes: { resources: ['door'] },
  select ({ resources, self }) { node = self.name; return resources },
  losses (change, doors, config) {
    while (existsSync(${JSON.stringify(HANG)}));
    const unprotects = (name, text) => [{ kind: 'unprotects', name, text }]
    if (change.type === 'node' && node === 'liar') return unprotects(String(Math.random()), 'is a lie')
    if (change.type === 'settings') return config.alarm && !change.config.alarm ? unprotects('alarm', 'ends the alarm') : []
    if (change.type === 'disabled') return change.isLast ? unprotects('doors', 'leaves the doors unwatched') : []
    if (!change.before?.definition.lock || change.after?.definition.lock) return []
    const { name } = change.before
    return ['wakes the dog', { kind: 'opens', name, text: 'unlocks ' + name, remedy: 'Keep its lock.' }]
  },
  reconcile () {},
  asks: {
    reset: defineAsk(z.object({}), async (_input, { view, resources }) => {
      await resources.change(view.find(({ name }) => name === 'front'), { definition: {} })
    }, options),
    clear: defineAsk(z.object({}), async function * (_input, { view, proposeAll }) {
      yield 'clearing'
      await proposeAll(view.map(({ id, version }) => ({ type: 'resource-removed', body: { id, from: version } })))
    }, options)
  },
  commands: { reset: { about: 'Reset a door.' }, clear: { about: 'Clear all doors.' } }
})`

const directory = t.testdir({ 'doors.ts': ROLE, 'hivemind.yaml': 'hivemind: 1\nresources: { door: { front: {} } }\n' })
const code = join(directory, 'doors.ts')
const file = join(directory, 'hivemind.yaml')

const write = async (names: readonly string[], definition: { lock?: true }, terms = {}) =>
  await site.a.client.call('resource-batch', {
    body: { resources: names.map(name => ({ kind: 'door', name, definition })), ...terms }
  })

/** A write through the API does not wait for the role, and the next check must see it. */
async function lock(names: readonly string[] = ['front']): Promise<void> {
  await write(names, { lock: true })
  await site.a.run('resource change front -d {"lock":true}')
}

async function locked(): Promise<string[]> {
  const { items } = await site.a.client.call('resource-list', { query: { kind: 'door' } })
  return items.filter(({ definition }) => definition['lock']).map(({ name }) => name)
}

const tagsOfB = async () => (await site.a.client.members()).find(({ name }) => name === 'b')?.tags

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  await site.a.run('node tag b porter')
  await site.a.run(`role enable ${code} -l porter --ignore-permissions`)
})

const front = { setUp: lock, losses: ['opens:front'], state: locked }
const CASES: readonly LossCase[] = [
  {
    ...front,
    title: 'a command of the role',
    command: 'doors reset',
    api: (client, terms) => client.askRole({ role: 'doors', ask: 'reset', ...terms })
  },
  {
    ...front,
    title: 'a command with a streamed answer',
    command: 'doors clear',
    api: (client, terms) => client.call('role-ask', { params: { name: 'doors', ask: 'clear' }, body: terms })
  },
  {
    ...front,
    title: 'a changed resource',
    command: 'resource change front -d {}',
    api: (client, terms) =>
      client.call('resource-change', { params: { name: 'front' }, body: { definition: {}, ...terms } })
  },
  {
    ...front,
    title: 'a removed resource',
    command: 'resource remove front',
    dryRun: null,
    api: (client, { accept }) =>
      client.call('resource-remove', { params: { name: 'front' }, query: { accept: accept?.join() } })
  },
  {
    ...front,
    title: 'a file, or a batch',
    command: `apply -f ${file}`,
    dryRun: `plan -f ${file}`,
    api: (_client, terms) => write(['front'], {}, terms)
  },
  {
    title: 'a tag that takes the role from its last node',
    setUp: () => site.a.run('node tag b porter'),
    command: 'node tag b porter-',
    dryRun: null,
    api: (client, terms) =>
      client.call('member-tag', { params: { name: 'b' }, body: { put: {}, drop: ['porter'], ...terms } }),
    losses: ['unprotects:doors'],
    state: tagsOfB
  }
]

for (const loss of CASES)
  t.test(`${loss.title} is refused until its loss is accepted`, async t => await checkEveryWay(t, site.a, loss))

t.test('a standby process checks a role that runs nowhere', async t => {
  await lock()
  await t.rejects(write(['front'], {}), { code: 'HIVE_LOSS_REFUSED' })
  await site.a.run('node tag b porter')
})

t.test('a user at a terminal gets one question, which --yes does not answer', async t => {
  const typing = async (line: string, typed: string): Promise<readonly unknown[]> => {
    const { exit, err } = await ran([...line.split(' '), '--data-dir', site.a.dataDir], { typed })
    return [exit, err.split('Go on?').length - 1, await locked()]
  }
  for (const line of ['doors reset', 'resource change front -d {}', 'role ask doors reset']) {
    await lock()
    t.strictSame(await typing(line, 'n\n'), [6, 1, ['front']], line)
    t.strictSame(await typing(line, 'y\n'), [0, 1, []], line)
  }
  await lock()
  t.strictSame(await typing('doors reset --yes', 'n\n'), [6, 1, ['front']])
  t.strictSame(await typing('doors reset --dry-run', 'y\n'), [6, 0, ['front']])
})

t.test('the refusal says what is lost, then how to keep it, then how to go on', async t => {
  const { stderr } = await site.a.try('role ask doors reset')
  t.match(stderr, '\n  opens:front  this unlocks front\n')
  t.match(stderr, 'Keep its lock. If you mean this, add: --accept opens:front\n')
})

t.test('the name of the role covers more than twenty losses, and so do all their names', async t => {
  const names = Array.from({ length: 250 }, (_, at) => `door${at}`)
  await lock(names)
  await t.rejects(write(names, {}), {
    code: 'HIVE_LOSS_REFUSED',
    details: { losses: [{ name: 'doors', text: /^affects 250 objects/ }] }
  })
  await t.rejects(write(names.slice(0, 20), {}, { accept: ['opens:doors'] }), { code: 'HIVE_LOSS_REFUSED' })
  await write(names.slice(30), {}, { accept: ['opens:doors'] })
  const rest = await locked()
  t.equal(rest.length, 31)
  await site.a.run(`doors clear --accept ${rest.map(name => `opens:${name}`).join(',')}`)
  t.strictSame(await locked(), [])
})

t.test('a node that invents losses cannot prevent its removal by force', async t => {
  await site.a.run('node tag b porter- --accept unprotects:doors')
  await site.join('liar', 'a')
  await site.a.run('node tag liar porter')
  const remove = (query: object) => site.a.client.call('member-remove', { params: { name: 'liar' }, query })
  await t.rejects(remove({ accept: 'unprotects:doors' }), { code: 'HIVE_LOSS_REFUSED', message: /is a lie/ })
  await t.resolves(remove({ accept: 'unprotects:doors', force: 'true' }))
  await site.a.run('node tag b porter')
})

t.test('while the role hangs, only the repairs of an admin go on, and they are logged', async t => {
  await lock(['front', 'back'])
  writeFileSync(HANG, '')
  t.teardown(() => rmSync(HANG))
  await t.rejects(write(['front'], {}), { code: 'HIVE_ROLE_UNCHECKED', details: { retry: 'yes', changed: 'no' } })
  await site.a.run('resource remove back --yes')
  t.strictSame(await locked(), ['front'])
  t.match(await readFile(join(site.a.dataDir, 'agent.log'), 'utf8'), 'a repair goes on unchecked')

  await site.a.run('access-token create ci --permission viewer')
  await site.a.run('access-token revoke ci')
  await t.rejects(site.a.client.call('member-remove', { params: { name: 'b' } }), { code: 'HIVE_ROLE_UNCHECKED' })
  await site.a.run('node remove b --force --yes --reason broken')
  t.equal(await tagsOfB(), undefined)
})
