/**
 * Goal: a cluster whose clocks are an hour or a year wrong for some seconds goes on as before: cron jobs, members,
 * roles, tokens and connections. Cron jobs run once on the days when clocks change. Method: real agents, each with a
 * system clock of its own by libfaketime.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { writeIdleRole } from '../rig/fixtures/roles/idle-role.ts'
import { clocksUnavailable } from '../rig/hosts/clock.ts'
import { Site, startSite, until } from '../rig/index.ts'

const site = new Site({ t, each: () => ({ clock: '+0' }) })

const VOTERS = ['a', 'b', 'c']
const logOf = (name: string): string => readFileSync(join(site.node(name).dataDir, 'agent.log'), 'utf8')
const stepsOf = (name: string): number => logOf(name).split('the system clock stepped').length - 1
const job = async () => (await site.a.client.call('cron-show', { params: { name: 'beat' } })).item
const holders = async () => (await site.a.client.call('role-show', { params: { name: 'idle' } })).item.holding

async function enableRole(on: Site): Promise<void> {
  const at = writeIdleRole(on.directory)
  await on.a.client.call('role-enable', { body: { source: { type: 'path', at } } }, { deadlineMs: 60_000 })
}

const skip = clocksUnavailable()

t.test('system clocks that are wrong for some seconds change nothing', { skip }, async t => {
  await site.voters(3)
  await site.join('d', 'a')
  await enableRole(site)
  await site.a.run('config set members.failed remove-after=30m')
  await site.a.run('cron add beat', '* * * * * *', 'idle', 'rest', '--any', '--overlap', '--catch-up', 'all')
  const token = await site.token(['--ttl', '20m'])
  await site.d.kill()
  const before = await until('three holders', async () => {
    const found = await holders()
    return found.filter(({ reachable }) => reachable).length === 3 && found
  })
  // A new time is believed when it has lasted as long as the old one: here ten seconds at least.
  await until('ten runs', async () => (await job()).runs >= 10)
  for (const offset of ['+1h', '+1y', '-1h', '-1y']) {
    const steps = VOTERS.map(stepsOf)
    for (const name of VOTERS) site.node(name).setClock(offset)
    await until(`${offset} on all voters`, async () => VOTERS.every((name, at) => stepsOf(name) > (steps[at] ?? 0)))
    const { runs } = await job()
    await until('runs', async () => (await job()).runs >= runs + 2)
    for (const name of VOTERS) site.node(name).setClock('+0')
    const { nextAt, history } = await job()
    t.ok(Math.abs(Date.parse(nextAt ?? '') - Date.now()) < 60_000, `${offset}: the next run is ${nextAt}`)
    const seconds = history.map(({ scheduled }) => Date.parse(scheduled) / 1_000)
    t.same(
      seconds,
      seconds.map((_, place) => (seconds[0] ?? 0) + place),
      'each second once, in order'
    )
  }
  const fences = (found: typeof before) => found.map(({ name, fence }) => ({ name, fence }))
  t.same(fences(await holders()), fences(before))
  for (const name of VOTERS) t.notMatch(logOf(name), /has not answered/)
  t.same(
    (await site.a.client.members()).map(({ name }) => name),
    ['a', 'b', 'c', 'd'],
    'd is not removed'
  )
  await site.join('e', 'a', ['--token', token])
})

t.test('a node that starts with a wrong clock is a full member, also after the correction', { skip }, async t => {
  const { client } = site.a
  for (const [name, offset] of [
    ['e', '+1y'],
    ['d', '-1y']
  ] as const) {
    if (name === 'e') await site.node(name).kill()
    site.node(name).setClock(offset)
    await site.node(name).start()
    for (const now of [offset, '+0']) {
      site.node(name).setClock(now)
      const { index } = await client.log.append({ type: 'seen', payload: now })
      await until(
        `${name} to follow with ${now}`,
        async () => await site.node(name).client.log.show(index, { consistency: 'stale' })
      )
    }
    t.ok(
      await until(`${name} to hold its role`, async () =>
        (await holders()).some(holder => holder.name === name && holder.reachable)
      )
    )
  }
})

t.test('a job that names a time runs once on the days when clocks change', { skip }, async t => {
  for (const [day, first, second] of [
    ['2027-03-28', 'Sun 2027-03-28 03:00:00 GMT+2', 'Sun 2027-03-28 14:30:00 GMT+2'],
    ['2027-10-31', 'Sun 2027-10-31 02:30:00 GMT+2', 'Sun 2027-10-31 14:30:00 GMT+1']
  ] as const) {
    const clock = `+${Math.round((Date.parse(`${day}T00:00:00Z`) - Date.now()) / 1_000)}`
    const there = await startSite({ t, nodes: { a: { clock } } })
    await enableRole(there)
    const words = ['named', '30 2,14 * * *', 'idle', 'rest', '--zone', 'Europe/Amsterdam']
    t.match(await there.a.run('cron add', ...words), `next run ${first}`)
    const shown = await there.a.run('cron show named')
    t.same(
      shown
        .match(/^ +\w{3} \d{4}-.*$/gm)
        ?.slice(0, 2)
        .map(line => line.trim()),
      [first, second]
    )
  }
})
