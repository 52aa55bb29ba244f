/**
 * Goal: what the releases up to 0.1.5 have stored opens with today's agent, complete and unchanged. Method: a data
 * directory that each of them has written is checked in, with what it showed. `npm run test:release` has their live
 * upgrades.
 *
 * Roles: dns, host.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { Clock, clocksUnavailable } from '../rig/hosts/clock.ts'
import { HIVEMIND, unavailable, until } from '../rig/index.ts'
import { archiveOf, RECORDED, type Recorded, SECRET, StoredNode, storedFields } from './data-directories/stored-node.ts'

const skip = unavailable('unshare', 'mount', 'ip') || clocksUnavailable()

const OF_SHIPPED_ROLES = [
  ['dns query www.hive.test', /192\.0\.2\.7/],
  ['service list', /web.*8080/]
] as const

for (const version of RECORDED) {
  t.test(`the data directory of ${version} opens`, { skip }, async t => {
    const folder = mkdtempSync(join(tmpdir(), 'hm-'))
    const node = new StoredNode(folder, HIVEMIND)
    const read = (name: string): string => readFileSync(join(folder, name), 'utf8')
    t.teardown(async () => {
      await node.attempt(['agent', 'stop'])
      rmSync(folder, { recursive: true })
    })
    execFileSync('tar', ['--extract', '--file', archiveOf(version), '-C', folder])
    const { lists, history, accessToken, atMs } = JSON.parse(read('recorded.json')) as Recorded

    // The agent starts a minute after the recording. Otherwise its tokens and tasks would have expired by now.
    const offset = Math.round((atMs - Date.now()) / 1_000) + 60
    const prefix = new Clock(join(folder, 'a.clock'), offset < 0 ? `${offset}` : `+${offset}`).prefix
    await node.type('agent start --wait 3m', { prefix })
    await node.type('resource create guest new')
    const greetings = 'hello ada,hello grace,hello new'
    await t.resolves(
      until('the greetings', () => read('greetings') === greetings),
      'the role of the team works'
    )
    await node.type('resource remove guest/new --yes')
    const shown = await node.lists(version)
    t.strictSame(storedFields(shown, version), storedFields(lists, version), 'the state is what the release has shown')
    t.strictSame(await node.history(history.entries.length), history, 'so are the log and its hash')

    await t.rejects(node.type('resource create server web-2 -d {"ip":"10.0.0.6"}'), /HIVE_KEY_/, 'the key is held')
    await t.rejects(node.type('resource create server web-2 -d {}'), /definition\.ip/, 'the schema applies')
    for (const [line, stored] of OF_SHIPPED_ROLES)
      await t.resolves(
        until(line, async () => stored.test(await node.type(line))),
        `${line} shows what was stored`
      )
    if (accessToken === null) return
    await node.type('task run greeter reveal')
    t.equal(read('secret'), SECRET, 'the role reads its secret')
    const identity = await node.type('auth whoami', { env: { HIVEMIND_TOKEN: accessToken } })
    t.match(identity, /^token +laptop, operator,/m, 'the agent knows the access token')
  })
}
