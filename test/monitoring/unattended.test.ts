/**
 * Goal: a cron job that fails or hangs, a process that stops listening, and what a disabled role leaves behind are
 * problems, and their remedies end them. Method: one real agent, and a role that works unless a file exists.
 */
import { rmSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { freePort, Site, until } from '../rig/index.ts'

const site = new Site()
t.teardown(async () => {
  await site.a.try('process stop --all --yes')
  await site.stop()
})
await site.init()

const source = site.path('shop.ts')
const broken = site.path('broken')
const server =
  'const server = net.createServer(socket => socket.destroy()).listen(process.env.PORT_MAIN, "127.0.0.1");' +
  'process.on("SIGHUP", () => server.close()); setInterval(() => {}, 1e6)'
writeFileSync(
  source,
  `import { existsSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
export const role = defineRole({
  name: 'shop', version: '1.0.0', holders: 'every', config: z.object({}), select: () => 0, reconcile () {},
  kinds: { till: { type: 'object' } }, proposes: { resources: ['till'] },
  actions: {
    count: { input: z.object({}), run () { if (existsSync('${broken}')) throw new Error('no space') } },
    hang: { input: z.object({}), run: () => new Promise(() => {}) }
  },
  processes: {
    server: {
      command: [process.execPath, '-e', '${server}'],
      endpoints: [{ name: 'main', port: ${await freePort()} }], check: { type: 'tcp', endpoint: 'main' }
    }
  }
})`
)

const find = async (wanted: string) => (await site.a.problems()).find(one => one.type === wanted)
const problem = async (wanted: string) => await until(wanted, async () => await find(wanted))
const shownProcess = async () => (await site.a.client.call('process-show', { params: { name: 'a.server-1' } })).item

async function followRemedy(wanted: string): Promise<void> {
  for (const { command = [] } of (await problem(wanted)).steps ?? []) await site.a.run(command.slice(1).join(' '))
}

await site.a.run('role enable', source)

t.test('a process that stops listening is reported, and keeps running until it is retried', async t => {
  await site.a.run('process add shop --on a')
  process.kill((await shownProcess()).pid ?? NaN, 'SIGKILL')
  await until('a restart', async () => /ONLINE .* main:\d+ +1 +-/.test(await site.a.run('process list')))
  const { pid } = await shownProcess()
  process.kill(pid ?? NaN, 'SIGHUP')
  t.match((await problem('process-failed')).cause, /it is running, but its check fails: port \d+: ECONNREFUSED/)
  await site.a.restart()
  await until('its adoption', async () => (await shownProcess()).settled)
  t.has(await shownProcess(), { state: 'FAILED', pid, restarts: 1 })
  await followRemedy('process-failed')
  t.has(await shownProcess(), { state: 'ONLINE', restarts: 0 })
})

t.test('a failing job shows in problems, in its lists and in why', async t => {
  writeFileSync(broken, '')
  await site.a.run('cron add sums', '*/3 * * * * *', 'shop', 'count')
  t.has(await problem('cron-failed'), { object: 'cron/sums', severity: 'warning' })
  t.match(await site.a.run('cron list'), /sums .* failed /)
  t.match(await site.a.run('cron history sums'), /failed +.*no space \(on a\)/)
  t.match(await site.a.run('why sums'), /no space.*added the cron job sums/s)
  rmSync(broken)
  await site.a.run('cron run sums --accept repeats:cron/sums')
  await until('the end of the problem', async () => (await find('cron-failed')) === undefined)
})

t.test('a run that hangs is reported, and the remedy lets the next one start', async t => {
  await site.a.run('cron add stuck', '* * * * * *', 'shop', 'hang')
  await followRemedy('cron-blocked')
  await until('the next run', async () => /runs +2/.test(await site.a.run('cron show stuck')))
  t.match(await site.a.run('cron show stuck'), /last result +-/, 'the cancelled run has no result')
  await site.a.run('cron remove stuck')
})

t.test('the jobs, tasks and resources of a disabled role are problems', async t => {
  await site.a.run('process stop a.server-1')
  await site.a.run('process remove a.server-1 --yes')
  await site.a.run('resource create till front')
  await site.a.run('role disable shop --yes')
  t.equal((await problem('unattended')).cause, 'role shop is disabled, so nobody manages 1 till resource')
  t.equal((await problem('cron-missed')).cause, 'cron job sums cannot run: role shop is disabled')
  t.match((await problem('task-stalls')).cause, /cannot run: role shop is disabled/)
})
