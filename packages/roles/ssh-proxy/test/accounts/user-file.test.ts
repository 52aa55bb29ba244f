/** Users in the files that people have, and what an import of them writes. */
import * as fc from 'fast-check'
import t from 'tap'
import { planImport } from '../../src/accounts/import/plan.ts'
import { readUserFile } from '../../src/accounts/import/user-file.ts'
import { parseExpiry } from '../../src/shared/expiry.ts'
import { bytesIn, parseQuota, periodAt, quotaText } from '../../src/shared/quota.ts'
import { NEW_USER, type User } from '../../src/shared/user.ts'
import { ADA, BOB, RSA } from '../keys.ts'

const plain = (key: string): string => key.split(' ').slice(0, 2).join(' ')
const namesOf = (text: string, name?: string): readonly unknown[] =>
  readUserFile(text, name).users.map(({ name, fields: { keys } }) => [name, keys?.length])

t.test('a table is read under the names that people give its columns', t => {
  const fields = { keys: [ADA], groups: ['dba', 'ops'], expires: '2030-01-31', quota: '50GB/month', enabled: true }
  for (const text of [
    `name,key,groups,expires,quota,enabled\nada,${ADA},"dba,ops",2030-01-31,50GB/month,yes`,
    `Users of May\n\nUser name;Active;Public key;Expiry date;Quota;Groups\r\nAda;TRUE;${ADA};31.01.2030;50 GB per month;dba ops\r\n`,
    `${['login', 'ssh key', 'team', 'valid until', 'limit', 'status'].join('\t')}\nada\t${ADA}\tdba; ops\t31 Jan 2030\t50 GB monthly\tactive`,
    `ada,${ADA},dba|ops,2030/1/31,50GB/month,1`
  ])
    t.same(
      readUserFile(text).users.map(({ name, fields }) => [name, fields]),
      [['ada', fields]],
      text
    )
  t.same(
    readUserFile('name,expires,groups\nada,,\nbob,never,none').users.map(({ fields }) => fields),
    [{}, { expires: '', groups: [] }],
    'empty cells change nothing'
  )
  t.end()
})

t.test('authorized_keys name their users in comments', t => {
  t.same(namesOf(`# team\n${ADA}\r\n\n${plain(BOB)} ada@desk\n${RSA} \n`), [
    ['ada', 2],
    ['rsa', 1]
  ])
  t.same(namesOf(`${ADA}\n${BOB}`, 'deploy'), [['deploy', 2]])
  t.match(readUserFile(`${plain(ADA)}\n${plain(BOB)} root@x\ncommand="ls -l, -a" ${RSA}`), {
    users: { length: 0 },
    problems: [
      { line: 1, problem: /no comment/ },
      { line: 2, name: 'root', problem: /shared account/ },
      { line: 3, name: 'rsa', problem: /begins with options/ }
    ]
  })
  t.end()
})

t.test('what cannot be read is an error with its line, and changes nobody else', t => {
  t.match(
    readUserFile(`name,key,expires,quota,enabled,groups
ada,${ADA},01/02/2030,,,
bob,,,50,,
cyd,,,50G/month,,
dan,,,,maybe,
eve,ssh-rsa AAAA,,,,
,,2030-01-01,,,
fay,,2030-02-30,,,
gus,,2030-01-01,,,
GUS,,2030-01-02,,,`),
    {
      users: { length: 0 },
      problems: [
        {
          line: 2,
          name: 'ada',
          problem: 'expected an unambiguous date: "01/02/2030" may be 2030-02-01 or 2030-01-02'
        },
        { line: 3, problem: /expected a size for a day, week or month, such as 50GB\/month; found "50"/ },
        { line: 4, problem: /50GB .* or 50GiB/ },
        { line: 5, problem: /expected yes or no .* found "maybe"/ },
        { line: 6, problem: /incomplete/ },
        { line: 7, problem: /name is missing/ },
        { line: 8, problem: /expected a date/ },
        { line: 10, name: 'gus', problem: 'line 9 has different expires for this user' },
        { line: 9, name: 'gus', problem: /left unchanged/ }
      ]
    }
  )
  t.throws(() => readUserFile('\ufeff\n'), { message: 'the file is empty' })
  t.throws(() => readUserFile('name,key\n,,'), { message: 'the file has a header but no users' })
  t.throws(() => readUserFile('hello\nworld'), { message: /expected lines of authorized_keys, or a table/ })
  t.throws(() => readUserFile('name,key\nada,x', 'ada'), { message: /--name is for files with keys only/ })
  t.end()
})

const user = (name: string, over: Partial<User> = {}): User => ({ ...NEW_USER, id: `R${name}`, name, ...over })

t.test('an import writes what differs, and a repeated one nothing', t => {
  const present = [
    user('ada', { keys: [ADA], groups: ['dba'], reason: 'left', enabled: false }),
    user('bob', { keys: [BOB] }),
    user('cyd', { suspended: 'quota used up', suspendedUntil: '2030-02-01' })
  ]
  const plan = (text: string) => planImport(readUserFile(text), present)
  t.match(plan(`name,key,enabled\nada,${ADA},yes\nbob,${BOB},`), {
    steps: [{ name: 'ada', user: present[0], fields: { enabled: true, reason: '' } }],
    unchanged: 1,
    refused: { length: 0 }
  })
  t.match(plan('name,quota\ncyd,100GB/month').steps, [{ fields: { quota: '100GB/month', suspended: '' } }])
  t.strictSame(
    plan('name,quota,expires\ncyd,none,2031-01-01').steps[0]?.fields,
    { expires: '2031-01-01' },
    'a new expiry does not end the suspension of a quota'
  )
  t.match(plan(`name,key\neve,${ADA}\nx y,${RSA}`).refused, [
    { line: 2, name: 'eve', problem: /belongs to ada/ },
    { line: 3, name: 'x y', problem: /the name "x y" is invalid/ }
  ])
  t.equal(plan(`name,key\nada,${BOB}\nbob,${ADA}`).steps.length, 2, 'two users swap their keys')
  t.end()
})

t.test('no import gives a key to two users', t => {
  const present = [user('bob', { keys: [BOB] }), user('zoe', { keys: [ADA] })]
  const plan = (text: string) => planImport(readUserFile(text), present)
  t.match(plan(`name,key\nbob,${ADA}\nzoe,${ADA}`), {
    steps: { length: 0 },
    unchanged: 1,
    refused: [{ line: 2, name: 'bob', problem: /belongs to zoe/ }]
  })
  t.match(
    plan(`name,key,groups\nbob,${ADA},\nzoe,${RSA},"a!"`),
    {
      steps: { length: 0 },
      refused: [
        { name: 'bob', problem: /belongs to zoe/ },
        { name: 'zoe', problem: /is not a valid group name/ }
      ]
    },
    'a user whose line is refused keeps his keys'
  )
  t.end()
})

t.test('authorized_keys add keys, and a table replaces them', t => {
  const present = [user('ada', { keys: [ADA] })]
  const plan = (text: string) => planImport(readUserFile(text), present)
  const added = `${plain(RSA)} ada@desk`
  t.match(plan(`${added}\n${plain(ADA)} ada@old`).steps, [{ fields: { keys: [ADA, added] } }])
  t.match(plan(`${plain(ADA)} ada@old`), { steps: { length: 0 }, unchanged: 1 })
  t.match(plan(`name,key\nada,${RSA}`).steps, [{ fields: { keys: [RSA] } }])
  t.end()
})

t.test('a quota is for a period that begins at midnight UTC', t => {
  for (const [text, stored] of [
    ['50 GB / month', '50GB/month'],
    ['1.5TiB per week', '1536GiB/week'],
    ['100MB daily', '100MB/day'],
    ['none', '']
  ] as const) {
    t.equal(quotaText(parseQuota(text)), stored)
    t.equal(quotaText(parseQuota(stored)), stored)
  }
  const now = Date.parse('2030-01-31T23:59:59Z') // A Thursday.
  const days = { '2029-12-31': 1, '2030-01-01': 2, '2030-01-28': 4, '2030-01-31': 8, '2030-02-01': 16 }
  t.same([bytesIn('day', days, now), bytesIn('week', days, now), bytesIn('month', days, now)], [8, 28, 14])
  t.same(new Date(periodAt('week', now).end).toISOString(), '2030-02-04T00:00:00.000Z')
  t.end()
})

t.test('a year has four digits', t => {
  t.equal(parseExpiry('5-Jan-2030'), '2030-01-05')
  for (const text of ['5-Jan-30', '30 Jan 5', '5.1.30'])
    t.throws(() => parseExpiry(text), { message: /four digits for the year/ }, text)
  t.end()
})

t.test('a stored date or quota can be parsed again, and other text is an error', async t => {
  const runs = { seed: 34, numRuns: 500 }
  const date = fc.date({ min: new Date('2000-01-01'), max: new Date('2999-12-31'), noInvalidDate: true })
  await fc.assert(
    fc.property(date, date => {
      const text = date.toISOString().slice(0, 10)
      const [year, month, day] = text.split('-')
      const forms = [text, `${day}.${month}.${year}`, date.toUTCString().slice(5, 16), `${year}/${month}/${day}`]
      for (const form of forms) t.equal(parseExpiry(form), text, form)
      t.equal(
        Date.parse(parseExpiry(`${text} ${date.toISOString().slice(11, 16)}`)),
        Math.floor(Number(date) / 60_000) * 60_000
      )
    }),
    runs
  )
  const word = fc.constantFrom(
    '1',
    '31',
    '2030',
    '50',
    'GB',
    '/',
    '-',
    '.',
    ' ',
    'month',
    'Jan',
    ':',
    '"',
    ',',
    '\n',
    'AAAA',
    'name'
  )
  await fc.assert(
    fc.property(fc.array(fc.oneof(word, fc.string())), words => {
      for (const parse of [parseExpiry, parseQuota, readUserFile]) {
        try {
          parse(words.join(''))
        } catch (error) {
          t.ok(error instanceof Error && error.message.length > 10 && !(error instanceof TypeError))
        }
      }
    }),
    runs
  )
})
