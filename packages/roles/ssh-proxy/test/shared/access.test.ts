/** Who may log in, with which keys, where to, and why not. */
import t from 'tap'
import { decideAccess, nextChange, sharedKeys, userProblem } from '../../src/shared/access.ts'
import { NEW_USER, type User } from '../../src/shared/user.ts'
import { addressOf, capacityOf, config, isAccepting } from '../../src/ssh-proxy/config.ts'
import { authorizedKeys, linesOfPresentKeys } from '../../src/ssh-proxy/sshd/files.ts'
import { ADA, BOB } from '../keys.ts'

const NOW = Date.parse('2030-01-01T12:00:00Z')
const SETTINGS = { targets: ['git:22'], groups: { dba: ['db:5432', 'git:22'] } }
const user = (over: Partial<User> = {}): User => ({ ...NEW_USER, id: 'R1', name: 'ada', keys: [ADA], ...over })
const refusal = (over: Partial<User>, settings = SETTINGS): string | null | undefined =>
  decideAccess([user(over)], settings, NOW)[0]?.refusal

t.test('a user may log in unless there is a reason against it', t => {
  const cases: ReadonlyArray<readonly [Partial<User>, RegExp | null]> = [
    [{}, null],
    [{ expires: '2030-01-01T12:00:01Z' }, null],
    [{ expires: '2030-01-01T13:00:00+01:00' }, /^expired on/],
    [{ expires: '2030-01-01' }, /^expired on 2030-01-01/],
    [{ expires: 'soon' }, /expected a date/],
    [{ enabled: false }, /^disabled$/],
    [{ enabled: false, reason: 'left' }, /^disabled: left$/],
    [{ keys: [] }, /^has no key$/],
    [{ keys: ['ssh-dss AAAA'] }, /DSA/],
    [{ keys: ['ssh-dss AAAA', ADA] }, null],
    [{ name: 'a b' }, /invalid/]
  ]
  for (const [over, reason] of cases) {
    const found = refusal(over)
    if (reason === null) t.equal(found, null, JSON.stringify(over))
    else t.match(found, reason)
  }
  t.match(refusal({}, { targets: [], groups: SETTINGS.groups }), /has no target/)
  t.equal(refusal({ groups: ['dba'] }, { targets: [], groups: SETTINGS.groups }), null)
  t.end()
})

t.test('each key has a line with the targets of its user, and belongs to one user', t => {
  const users = [
    user({ id: 'R2', name: 'bob', keys: [BOB, ADA], groups: ['dba', 'toString'] }),
    user(),
    user({ id: 'R3', name: 'eve', enabled: false, keys: [] })
  ]
  const access = decideAccess(users, SETTINGS, NOW)
  t.same(
    access.map(({ name }) => name),
    ['ada', 'bob', 'eve']
  )
  t.match(access[1]?.problems, [/^key SHA256:\S+ belongs to ada$/])
  const [adaKey, bobKey] = [ADA, BOB].map(key => key.split(' ').slice(0, 2).join(' '))
  t.equal(
    authorizedKeys(access).join(''),
    `restrict,port-forwarding,permitopen="git:22" ${adaKey} ada 
restrict,port-forwarding,permitopen="git:22",permitopen="db:5432" ${bobKey} bob 
`
  )
  t.match(userProblem(user({ id: 'R4', name: 'joe' }), users), /belongs to (ada|bob)/)
  t.equal(userProblem(user(), [user()]), null)
  t.end()
})

t.test('a key that two users have belongs to the older one, who can still be changed', t => {
  const owner = user({ name: 'zoe', createdIndex: 7 })
  const newcomer = user({ id: 'R2', name: 'aaa', createdIndex: 9 })
  const users = [newcomer, owner]
  t.same(
    decideAccess(users, SETTINGS, NOW).map(({ name, keys }) => [name, keys.length]),
    [
      ['aaa', 0],
      ['zoe', 1]
    ]
  )
  t.equal(userProblem({ ...owner, quota: '1GB/day' }, users), null)
  t.match(userProblem(user({ id: 'R3', name: 'joe' }), users), /belongs to zoe$/)
  t.equal(userProblem(newcomer, [{ ...newcomer, keys: [ADA, BOB] }, owner]), null, 'keys can be removed one by one')
  t.match(sharedKeys(users), { length: 1, 0: { owner: 'zoe', user: 'aaa' } })
  t.end()
})

t.test('an incremental update gives the same access as a full computation', t => {
  const expires = '2030-01-02'
  const changes: ReadonlyArray<readonly [at: number, over: Partial<User>, now?: number]> = [
    [0, { groups: ['dba'] }],
    [1, { enabled: false }],
    [1, { enabled: true }],
    [2, { expires }],
    [0, { groups: [] }, Date.parse(expires)],
    [1, { keys: [ADA, BOB] }],
    [0, { keys: [] }],
    [2, { name: 'aaa' }]
  ]
  const users = [
    user(),
    user({ id: 'R2', name: 'bob', keys: [BOB, ADA] }),
    user({ id: 'R3', name: 'zoe', keys: [ADA] })
  ]
  decideAccess([...users], SETTINGS, NOW)
  for (const [at, over, now = NOW] of changes) {
    users[at] = { ...(users[at] as User), ...over }
    t.same(decideAccess([...users], SETTINGS, now), decideAccess(structuredClone(users), { ...SETTINGS }, now))
    decideAccess([...users], SETTINGS, now)
  }
  t.end()
})

t.test('access is taken away before it is given', t => {
  const ada = 'restrict k1 A ada \nrestrict k1 B ada \n'
  const lines = (...next: readonly string[]): string => linesOfPresentKeys(next, [ada, 'restrict k1 C bob \n']).join('')
  t.equal(lines(ada, 'restrict k1 C bob \n'), `${ada}restrict k1 C bob \n`)
  t.equal(lines('less k1 B ada \nless k1 D ada \n', 'restrict k1 E eve \n'), 'less k1 B ada \n')
  t.equal(lines('restrict k1 C ada \n'), '', 'a key that changes its user is a new one')
  t.end()
})

t.test('a user can be disabled although his key belongs to another one', t => {
  const zoe = user({ id: 'R2', name: 'zoe' })
  const disabled = { ...zoe, enabled: false, reason: 'left' }
  t.match(userProblem(zoe, [user(), zoe]), /belongs to ada/)
  t.equal(userProblem(disabled, [user(), zoe]), null)
  t.match(userProblem({ ...disabled, keys: [ADA, BOB] }, [user(), zoe]), /belongs to ada/, 'and not changed otherwise')
  t.end()
})

t.test('the next expiry is that of an enabled user in the future', t => {
  const users = ['2029-01-01', '2031-01-01', '2030-06-01', 'x', ''].map(expires => user({ expires }))
  t.equal(nextChange([...users, user({ expires: '2030-02-01', enabled: false })], NOW), Date.parse('2030-06-01'))
  t.equal(nextChange([user()], NOW), Infinity)
  t.end()
})

t.test('a full node takes new clients again when it is well below its capacity', t => {
  let accepting = true
  const seen = [8, 9, 10, 9, 8, 7, 9, 10].map(sessions => {
    accepting = isAccepting(sessions, 10, 2, accepting)
    return accepting
  })
  t.same(seen, [true, true, false, false, false, true, true, false])
  t.equal(isAccepting(0, 1, 5, false), true, 'an empty node accepts')
  const { capacity } = config.parse({ capacity: { a: 5, '*': 7 } })
  t.same(
    ['a', 'b'].map(node => capacityOf({ capacity }, node, 9)),
    [5, 7]
  )
  t.same([capacityOf({}, 'a', 9), capacityOf({}, 'a')], [9, 50], 'a machine has the capacity of its pool')
  t.end()
})

t.test('targets with options in them are refused', t => {
  for (const target of ['db:5432', '[fd00::5]:*', '*:443'])
    t.ok(config.safeParse({ targets: [target] }).success, target)
  for (const target of ['db', 'db:0', 'db:70000', 'a b:1', 'a"\ncommand="x:1', 'a,b:1', 'db:5432\n'])
    t.notOk(config.safeParse({ targets: [target] }).success, target)
  t.end()
})

t.test('a node listens on its own address, on a given one, or on all', t => {
  const { address } = config.parse({ address: { 'px-1': 'node', '*': '10.0.0.9' } })
  t.equal(addressOf({ address }, 'px-1', '10.0.0.5'), '10.0.0.5')
  t.equal(addressOf({ address }, 'px-2', '10.0.0.5'), '10.0.0.9')
  t.equal(addressOf(config.parse({}), 'px-1', '10.0.0.5'), undefined)
  t.notOk(config.safeParse({ address: 'px-1' }).success)
  t.end()
})
