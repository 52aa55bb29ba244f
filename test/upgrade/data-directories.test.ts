/**
 * Goal: what the releases up to 0.1.5 have stored opens with today's agent, complete and unchanged. Method: a data
 * directory that each of them has written is checked in, with what it showed. `npm run test:release` has their live
 * upgrades.
 *
 * Roles: dns, host.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import t from 'tap'
import { clocksUnavailable } from '../rig/hosts/clock.ts'
import { Site, unavailable, until } from '../rig/index.ts'
import {
  addStoredNode,
  archiveOf,
  historyOf,
  RECORDED,
  type Recorded,
  SECRET,
  shownLists,
  storedFields,
  typeInside
} from './data-directories/stored-node.ts'

const skip = unavailable('unshare', 'mount', 'ip') || clocksUnavailable()

const OF_SHIPPED_ROLES = [
  ['dns query www.hive.test', /192\.0\.2\.7/],
  ['service list', /web.*8080/]
] as const

for (const version of RECORDED) {
  t.test(`the data directory of ${version} opens`, { skip }, async t => {
    const site = new Site({ t, each: () => ({ clock: '+0' }) })
    const node = await addStoredNode(site)
    const read = (name: string): string => readFileSync(site.path(name), 'utf8')
    t.teardown(async () => await typeInside(node, 'agent stop').catch(() => {}))
    execFileSync('tar', ['--extract', '--file', archiveOf(version), '-C', site.directory])
    const { lists, history, accessToken, atMs } = JSON.parse(read('recorded.json')) as Recorded

    // The agent starts a minute after the recording. Otherwise its tokens and tasks would have expired by now.
    const offset = Math.round((atMs - Date.now()) / 1_000) + 60
    node.setClock(offset < 0 ? `${offset}` : `+${offset}`)
    await typeInside(node, 'agent start --wait 3m', { prefix: node.prefix })
    await typeInside(node, 'resource create guest new')
    const greetings = 'hello ada,hello grace,hello new'
    await t.resolves(
      until('the greetings', () => read('greetings') === greetings),
      'the role of the team works'
    )
    await typeInside(node, 'resource remove guest/new --yes')
    const shown = await shownLists(node, version)
    t.strictSame(storedFields(shown, version), storedFields(lists, version), 'the state is what the release has shown')
    t.strictSame(await historyOf(node, history.entries.length), history, 'so are the log and its hash')

    await t.rejects(
      typeInside(node, 'resource create server web-2 -d {"ip":"10.0.0.6"}'),
      /HIVE_KEY_/,
      'the key is held'
    )
    await t.rejects(typeInside(node, 'resource create server web-2 -d {}'), /definition\.ip/, 'the schema applies')
    for (const [line, stored] of OF_SHIPPED_ROLES)
      await t.resolves(
        until(line, async () => stored.test(await typeInside(node, line))),
        `${line} shows what was stored`
      )
    if (accessToken === null) return
    await typeInside(node, 'task run greeter reveal')
    t.equal(read('secret'), SECRET, 'the role reads its secret')
    const identity = await typeInside(node, 'auth whoami', { env: { HIVEMIND_TOKEN: accessToken } })
    t.match(identity, /^token +laptop, operator,/m, 'the agent knows the access token')
  })
}
