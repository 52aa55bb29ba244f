/**
 * Goal: on a node that does not vote, people do what their access token permits, and nothing without it.
 * Method: a voter `a`, a member `b`, and the commands of two people on `b`.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { type CommandResult, expectOk, Fleet, run } from './fleet.ts'

const fleet = new Fleet()
const homes = mkdtempSync(join(tmpdir(), 'hm-homes-'))
t.teardown(async () => { await fleet.stop(); rmSync(homes, { recursive: true }) })

const admin = async (...words: readonly string[]): Promise<string> =>
  expectOk(await fleet.run('a', words)).stdout.trim()
/** A command of a person on `b`. */
const as = async (person: string, words: readonly string[], input?: string): Promise<CommandResult> => await run(
  [...words, '--data-dir', fleet.agent('b').dataDir], undefined,
  { env: { HOME: join(homes, person) }, ...input === undefined ? {} : { input } }
)

t.before(async () => {
  await fleet.init('a')
  await fleet.join('b', 'a')
  for (const [person, permission] of [['ann', 'admin'], ['otto', 'operator']] as const) {
    mkdirSync(join(homes, person))
    await admin('person', 'add', person, '--permission', permission)
    const token = await admin('access-token', 'create', `${person}-b`, '--person', person, '--permission', 'admin')
    expectOk(await as(person, ['auth', 'login'], `${token}\n`))
  }
})

t.test('an admin changes the cluster from any node, and the log names who did it', async t => {
  t.match(await as('nobody', ['node', 'tag', 'a', 'zone=ams']), {
    code: 9,
    stderr: /HIVE_WRITE_DENIED: b does not vote/
  })
  expectOk(await as('ann', ['node', 'tag', 'a', 'zone=ams']))
  t.match(JSON.parse(await admin('log', 'tail', '-o', 'json')).items.at(-1), {
    type: 'member-tagged',
    actor: 'person:ann@a'
  })
})

t.test('an operator creates what roles act on, but gives no rights, whatever the token says', async t => {
  expectOk(await as('otto', ['resource', 'create', 'route', 'shop']))
  for (const words of [
    ['config', 'set', 'members.write', 'all'],
    ['person', 'add', 'eve', '--permission', 'admin'],
    ['access-token', 'create', 'more'],
    ['access-token', 'revoke', 'ann-b'],
    ['join-token', 'create', '--voter']
  ])
    t.match(await as('otto', words), {
      code: 4,
      stderr: /HIVE_API_FORBIDDEN: person:otto has the permission operator/
    })
})

t.test('a token ends when it is revoked, or with its person', async t => {
  await admin('access-token', 'revoke', 'otto-b')
  await admin('person', 'remove', 'ann')
  for (const person of ['ann', 'otto'])
    t.match(await as(person, ['node', 'tag', 'a', 'zone=fra']), { stderr: /HIVE_API_UNAUTHENTICATED/ }, person)
  t.notMatch(await admin('access-token', 'list'), /ann|otto/)
  expectOk(await as('ann', ['auth', 'logout']))
  t.match(await as('ann', ['node', 'tag', 'a', 'zone=fra']), { stderr: /HIVE_WRITE_DENIED/ })
})
