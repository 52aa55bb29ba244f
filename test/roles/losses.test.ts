/**
 * Goal: every way to make a change says first what the owning role finds that it takes away. Method: a voter `a`, and a
 * member `b` that holds a team's role, whose doors can lose their locks.
 */
import { join } from 'node:path'
import t from 'tap'
import { ran } from '../../packages/node/cli/test/running.ts'
import { Site, until } from '../rig/index.ts'

const ROLE = `import { defineAsk, defineRole } from '@hivemind/role'
import { z } from 'zod'
const options = { needs: 'operator', dryRun: true, announces: true }
export const role = defineRole({
  name: 'doors', version: '1.0.0', holders: 'every', kinds: { door: { type: 'object' } },
  config: z.object({ alarm: z.boolean().default(true), bell: z.record(z.string(), z.int()).default({ b: 1 }) }),
  watches: { resources: ['door'] }, proposes: { resources: ['door'] },
  select: ({ resources }) => resources,
  losses (change, doors, config) {
    if (change.type === 'settings') return config.alarm && !change.config.alarm ? ['ends the alarm'] : []
    if (change.type === 'secret') return ['changes the ' + change.name]
    if (change.type === 'disabled') return change.isLast ? ['leaves ' + doors.length + ' door unwatched'] : []
    return change.before?.definition.lock && !change.after?.definition.lock ? ['unlocks ' + change.before.name] : []
  },
  reconcile () {},
  asks: {
    reset: defineAsk(z.object({}), async (_input, { view, resources }) => {
      await resources.change(view[0], { definition: {} })
    }, options),
    clear: defineAsk(z.object({}), async function * (_input, { view, proposeAll, announce }) {
      yield 'clearing'
      await proposeAll(view.map(({ id, version }) => ({ type: 'resource-removed', body: { id, from: version } })))
      announce('wakes the dog')
    }, options)
  },
  commands: { reset: { about: 'Reset a door.' }, clear: { about: 'Clear all doors.' } }
})`

const site = new Site({ t })
const directory = t.testdir({ 'doors.ts': ROLE, 'hivemind.yaml': 'hivemind: 1\nresources: { door: { front: {} } }\n' })
const code = join(directory, 'doors.ts')
const file = join(directory, 'hivemind.yaml')

/** @param typed - the answer of a user at a terminal; without it, the command runs as in a script */
async function outcome(line: string, typed?: string): Promise<readonly unknown[]> {
  const words = [...line.split(' '), '--data-dir', site.a.dataDir]
  const { exit, err } = await ran(words, typed === undefined ? {} : { typed })
  return [exit, ...[...err.matchAll(/warning: this (?!will|would)(.*)/g)].map(([, loss]) => loss)]
}
const lock = async (): Promise<unknown> => await outcome('resource change front -d {"lock":true}', 'n\n')
const isLocked = async (): Promise<boolean> => (await site.a.run('resource show front')).includes('"lock"')

t.before(async () => {
  await site.init('a')
  await site.join('b', 'a')
  await site.a.run('node tag b porter')
  await site.a.run(`role enable ${code} -l porter --ignore-permissions`)
  await site.a.run('resource create door front')
})

for (const [line, trial] of [
  ['doors reset', 'doors reset --dry-run'],
  ['resource change front -d {}', 'resource change front -d {} --dry-run'],
  [`apply -f ${file}`, `plan -f ${file}`]
] as const) {
  t.test(`${line.split(' -')[0]} warns as its dry run does, asks a user, and lets a script go on`, async t => {
    t.strictSame(await lock(), [0], 'a change that takes nothing asks nothing')
    t.strictSame(await outcome(trial, 'n\n'), [0, 'unlocks front'])
    t.strictSame(await outcome(line, 'n\n'), [6, 'unlocks front'])
    t.equal(await isLocked(), true)
    t.strictSame(await outcome(line), [0, 'unlocks front'])
    t.equal(await isLocked(), false)
  })
}

t.test('a user goes on with y or --yes', async t => {
  await lock()
  t.strictSame(await outcome('doors reset', 'y\n'), [0, 'unlocks front'])
  await lock()
  t.strictSame(await outcome('doors reset --yes', 'n\n'), [0, 'unlocks front'])
})

t.test('removals are announced, also from a batch at the end of a stream', async t => {
  await lock()
  t.strictSame(await outcome('doors clear', 'n\n'), [6, 'unlocks front', 'wakes the dog'])
  t.strictSame(await outcome('resource remove front', 'n\n'), [6, 'unlocks front'])
})

t.test('new settings are announced', async t => {
  t.strictSame(await outcome('role update doors --set alarm=false', 'n\n'), [6, 'ends the alarm'])
  t.strictSame(await outcome('role update doors --set alarm=false --dry-run'), [0, 'ends the alarm'])
})

t.test('each command that takes a role from its last node says so', async t => {
  const last = 'stops the role doors on b, and no reachable node is left to run it'
  const own = 'leaves 1 door unwatched'
  t.strictSame(await outcome('node tag b porter-', 'n\n'), [6, last, own])
  t.strictSame(await outcome('node remove b --dry-run'), [0, last, own])
  t.strictSame(await outcome(`role enable ${code} -l other --ignore-permissions --dry-run`), [0, last, own])
  t.strictSame(await outcome('role update doors -l other --dry-run'), [0, own])
  t.strictSame(await outcome('role disable doors', 'n\n'), [6, own])
  t.strictSame(await outcome('node tag a porter', 'n\n'), [0])
  t.strictSame(await outcome('node remove b --dry-run'), [0])
  t.strictSame(await outcome('node tag b porter-'), [0, 'stops the role doors on b'])
})

t.test('renaming a node and removing a secret name the role that suffers', async t => {
  t.match(await site.a.try('node rename b c --yes'), {
    code: 6,
    stderr: /deletes:doors\/bell +this detaches the setting bell\.b/
  })
  await site.a.run(`secret set code --file ${file} --roles doors`)
  t.match(await outcome('secret remove code --yes'), [0, /^removes the secret code from the doors role/])
})

t.test('setting a secret asks the roles that get a new value', async t => {
  const set = `secret set pin --file ${file}`
  const loss = 'changes the pin'
  t.strictSame(await outcome(`${set} --roles doors`, 'n\n'), [6, loss])
  t.notMatch(await site.a.run('secret list'), 'pin')
  t.strictSame(await outcome(set, 'n\n'), [0], 'no role reads it')
  t.strictSame(await outcome('secret set pin --keep-value --add-roles doors'), [0, loss])
  t.strictSame(await outcome('secret set pin --keep-value --add-roles other'), [0])
  t.strictSame(await outcome(`${set} --yes`, 'n\n'), [0, loss])
})

t.test('automatic removal names the nodes that are away already', async t => {
  await site.b.run('agent stop')
  await until('b is unreachable', async () => (await site.a.run('member list -o json')).includes('"unreachable"'))
  t.match(await outcome('config set members.failed remove-after=1s', 'n\n'), [6, /^removes the unreachable node b/])
})
