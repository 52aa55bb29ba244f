/**
 * Goal: a role that works hard is not killed; one that is killed says why, and its callers learn what is not known.
 * Method: one agent, and a role with a lease whose requests compute, block, or fail after a write.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { type CommandResult, expectOk, Site, until } from '../rig/index.ts'

const ROLE = `import { defineAsk, defineRole } from '@hivemind/role'
import { z } from 'zod'

const ask = (run) => defineAsk(z.object({}), (_input, context) => run(context), { needs: 'operator' })
const write = context => context.propose({ type: 'event-appended', body: { event: 'begun', payload: 1 } })

export const role = defineRole({
  name: 'worker', version: '1.0.0', holders: 'one', config: z.object({}), samples: [],
  watches: { resources: ['shelf'] }, proposes: { events: ['begun'] }, select: () => null, reconcile () {},
  asks: {
    pid: ask(() => process.pid),
    compute: ask(() => { for (const end = Date.now() + 13_000; Date.now() < end;); return process.pid }),
    read: ask(async ({ resources }) => {
      await Promise.all(Array.from({ length: 20 }, async () => {
        for (let count = 0; count < 500; count++) await resources.find('shelf', 'left')
      }))
      return process.pid
    }),
    block: ask(async context => {
      await write(context)
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
    }),
    refuse: ask(() => { throw new Error('not now') }),
    fail: ask(async context => { await write(context); throw new Error('the second step failed') }),
    stream: ask(async function * (context) { await write(context); yield 1; throw new Error('the second step failed') })
  }
})
`

const site = new Site({ t })
const ask = async (name: string): Promise<CommandResult> => await site.a.try('role ask worker', name, '--timeout', '2m')
const pid = async (): Promise<string> => expectOk(await ask('pid')).stdout
const shown = async (): Promise<string> => await site.a.run('role show worker')
const logged = (): string => readFileSync(join(site.a.dataDir, 'agent.log'), 'utf8')
const UNKNOWN = 'state +it is unknown whether anything was changed'

t.before(async () => {
  await site.init('a')
  const directory = site.path('role')
  mkdirSync(directory)
  writeFileSync(join(directory, 'index.ts'), ROLE)
  await site.a.run('role enable', directory)
})

t.test('a role that computes for longer than its lease, or reads very often, goes on', async t => {
  const before = await pid()
  for (const name of ['compute', 'read']) t.match(await ask(name), { code: 0, stdout: before }, name)
})

t.test('a request that fails says that nothing was changed only if it has not written', async t => {
  t.match((await ask('refuse')).stderr, /not now\n.*nothing was changed/)
  for (const name of ['fail', 'stream'])
    t.match((await ask(name)).stderr, new RegExp(`step failed\n.*${UNKNOWN}`), name)
})

t.test('a role whose agent stalls loses its lease, and the log and role show say so', async t => {
  const role = Number(/\d+/.exec(await pid()))
  site.a.freeze()
  await until('the end of the role', async () => /\) Z /.test(readFileSync(`/proc/${role}/stat`, 'utf8'))).finally(() =>
    site.a.thaw()
  )
  await until('the reason', async () => /last exit +its lease expired/.test(await shown()))
  await until('the line in the log', async () => /role process exited: its lease expired/.test(logged()))
  t.notMatch(await shown(), /crashes/)
})

t.test('a role that blocks is killed, and the outcome of its request is unknown', async t => {
  const reason = 'it did not respond for \\d+ s, and was blocked'
  t.match((await ask('block')).stderr, new RegExp(`HIVE_ROLE_ENDED: .*${reason}\n.*${UNKNOWN}`))
  t.match(await shown(), new RegExp(reason))
  await until('the line in the log', async () => new RegExp(reason).test(logged()))
})
