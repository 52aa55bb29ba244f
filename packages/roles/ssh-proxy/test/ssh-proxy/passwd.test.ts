/** Accounts in passwd(5): ours come and go, and all others stay as they are. */
import * as fc from 'fast-check'
import t from 'tap'
import { editAccounts, ownAccounts } from '../../src/ssh-proxy/system-accounts/passwd.ts'

const OURS = 'hivemind ssh-proxy a'
const SYSTEM = `root:x:0:0:root:/:/bin/bash
admin:x:1000:1000:${OURS}:/:/bin/bash
other:*:70000:65534:hivemind ssh-proxy other:/nonexistent:/usr/sbin/nologin
`

t.test('each user has an account without a shell, unless the name is taken or invalid', t => {
  const { passwd: edited, lastUid } = editAccounts(SYSTEM, OURS, ['ada', 'admin', 'other', '7up', 'bob'])
  t.equal(
    edited,
    `${SYSTEM}ada:*:70001:65534:${OURS}:/nonexistent:/usr/sbin/nologin
bob:*:70002:65534:${OURS}:/nonexistent:/usr/sbin/nologin
`
  )
  t.same([...ownAccounts(edited, OURS)], ['ada', 'bob'])
  t.same([...ownAccounts(editAccounts(edited, OURS, ['bob', 'eve']).passwd, OURS)], ['bob', 'eve'])
  t.match(editAccounts(edited, OURS, ['ada', 'eve'], lastUid), { passwd: /\neve:\*:70003:/, lastUid: 70_003 })
  t.match(editAccounts(edited, OURS, ['bob', 'eve'], 99_999), { passwd: /\neve:\*:70001:/ }, 'from the beginning')
  t.end()
})

t.test('no edit changes another account, and the last one removes all of ours', async t => {
  const names = fc.array(fc.oneof(fc.constantFrom('ada', 'admin', 'root', 'other'), fc.string()), { maxLength: 20 })
  await fc.assert(
    fc.property(fc.array(names, { maxLength: 5 }), edits => {
      let [passwd, lastUid]: [string, number | undefined] = [SYSTEM, undefined]
      for (const names of edits) {
        ;({ passwd, lastUid } = editAccounts(passwd, OURS, names, lastUid))
        t.ok(passwd.startsWith(SYSTEM))
        const uids = passwd
          .trim()
          .split('\n')
          .map(line => line.split(':')[2])
        t.equal(new Set(uids).size, uids.length)
        t.ok([...ownAccounts(passwd, OURS)].every(name => names.includes(name)))
      }
      t.equal(editAccounts(passwd, OURS, []).passwd, SYSTEM)
    }),
    { seed: 34, numRuns: 200 }
  )
})
