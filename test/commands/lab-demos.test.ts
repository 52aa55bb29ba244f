/**
 * Goal: `hivemind lab fleet`, `lab web` and `lab vm` do what they show, print their figures, and leave nothing behind.
 * Method: the commands with few clients, and with the real agents, sshd, ssh and nginx.
 *
 * Roles: all.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { lacksForGuests } from '../../packages/roles/hypervisor/test/support/guest-image.ts'
import { endsOf, otherEnds } from '../rig/clients/why.ts'
import { run, unavailable } from '../rig/index.ts'

const skip = !existsSync('/usr/sbin/sshd') && 'needs sshd'
const hasNginx = existsSync('/usr/lib/nginx/modules/ngx_http_lua_module.so') && existsSync('/usr/share/lua/5.1/cjson')
const directory = mkdtempSync(join(tmpdir(), 'hm-'))
t.teardown(() => rmSync(directory, { recursive: true, force: true }))

const POOL_ADDED = /^person: .* created pool\//

/** Command lines of processes that mention the directory. */
const processes = (): readonly string[] =>
  readdirSync('/proc')
    .filter(name => /^\d+$/.test(name))
    .flatMap(pid => {
      try {
        const line = readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ')
        return line.includes(directory) ? [line] : []
      } catch {
        return []
      }
    })

t.test('a fleet serves its clients and leaves nothing behind', { skip }, async t => {
  const dir = join(directory, 'lab')
  const few = ['--for', '10s', '--clients', '4', '--capacity', '2', '--voters', '1']
  const { code, stdout, stderr } = await run(['lab', 'fleet', ...few, '--dir', dir, '-o', 'json'])
  t.equal(code, 0, stderr)
  const { clients, machines, why } = JSON.parse(stdout).item
  t.equal(machines.isolation, process.getuid?.() === 0 ? 'namespaces' : 'processes', stderr)
  t.notMatch(readFileSync('/etc/passwd', 'utf8'), directory, 'the accounts of its users are in the machines')
  t.match(clients, { arrived: 4, refused: 0, cut: 0, problems: { length: 0 } })
  t.ok(clients.mostConnected > 0 && machines.mostConnections > 0, stdout)
  t.ok(machines.created >= 2, stderr)
  t.equal(machines.orphans, 0)
  t.match(stderr, /wanted: \d free connections, below 4/)
  t.ok(why.length >= machines.created)
  t.same(otherEnds(why, [POOL_ADDED, /^measurement: .* free connections, (below 4|and \d+ are enough).*; so pool/]), [])
  t.same(processes(), [])
  t.notOk(existsSync(dir))
})

t.test(
  'a web service gets machines while it is slow, and answers all requests',
  {
    skip: !hasNginx && 'needs nginx with its Lua module'
  },
  async t => {
    const dir = join(directory, 'web')
    const short = ['--for', '20s', '--requests', '200', '--voters', '1']
    const { code, stdout, stderr } = await run(['lab', 'web', ...short, '--dir', dir, '-o', 'json'])
    t.equal(code, 0, `${stdout}\n${stderr}`)
    const { requests, machines, decisions, why } = JSON.parse(stdout).item
    t.ok(requests.sent > 1_000 && requests.answered === requests.sent, stdout)
    t.ok(machines.created >= 2, stderr)
    t.match(stderr, /wanted: route shop.example.com: median [\d.]+ ms, baseline [\d.]+ ms, above 2 times that/)
    t.ok(decisions.recorded > 1 && decisions.replayedSame === decisions.recorded, stdout)
    t.match(endsOf(why[0]).at(-1), POOL_ADDED, 'the first machine is for the minimum')
    t.match(endsOf(why[1]).at(-1), /^measurement: .*route shop.example.com: median .*; so pool \S+ will create/)
    t.same(otherEnds(why, [POOL_ADDED, /^measurement: .*route shop.example.com.*; so pool/]), [])
    t.same(processes(), [])
    t.notOk(existsSync(dir))
  }
)

t.test(
  'two virtual machines answer, and one moves',
  { skip: unavailable('ip', 'nft', 'genisoimage') || lacksForGuests() },
  async t => {
    const dir = join(directory, 'vm')
    const { code, stdout, stderr } = await run(['lab', 'vm', '--for', '10s', '--dir', dir, '-o', 'json'])
    t.equal(code, 0, `${stdout}\n${stderr}`)
    const { guests, moves, why } = JSON.parse(stdout).item
    t.match(guests, [
      { name: 'web-1', state: 'running' },
      { name: 'web-2', state: 'running' }
    ])
    t.ok(moves.length > 0 && moves[0].from !== moves[0].to, stdout)
    t.equal(why.length, 4, 'two machines and two guests')
    t.same(otherEnds(why, [POOL_ADDED, /^person: .* root on node \S+ (created|changed) (it|vm\/web-\d)\b/]), [])
    t.match(JSON.stringify(why), `it has moved to ${moves[0].to}`)
    t.same(processes(), [])
    t.notOk(existsSync(dir))
  }
)

t.test('a directory with other files is left alone', { skip }, async t => {
  const dir = join(directory, 'other')
  mkdirSync(join(dir, 'a'), { recursive: true })
  writeFileSync(join(dir, 'lab.json'), '{"agents":[{"name":"a"}]}')
  const { code, stderr } = await run(['lab', 'fleet', '--dir', dir])
  t.equal(code, 6)
  t.match(stderr, /HIVE_CLI_TAKEN: .* is not empty/)
  t.same(readdirSync(dir), ['a', 'lab.json'])
})
