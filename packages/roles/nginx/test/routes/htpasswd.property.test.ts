/** Files of users as people save them: nginx gets the same lines, or the error names a line and no password. */

import { hashCost, parseUsers } from '@hivemind/contracts'
import * as fc from 'fast-check'
import t from 'tap'

const OPTIONS = { seed: 1, numRuns: 200 }
const user = fc
  .tuple(
    fc.stringMatching(/^[a-zü][\w@.]{0,8}$/),
    fc.constantFrom('$2y$05$', '$apr1$', '$6$'),
    fc.stringMatching(/^[\w./]{30}$/)
  )
  .map(([name, form, hash]) => `${name}:${form}${hash}`)

t.test('line ends, a byte order mark, comments and blank lines change nothing', async t => {
  await fc.assert(
    fc.property(
      fc.array(user, { minLength: 1 }),
      fc.constantFrom('\n', '\r\n', '\r', ' \n\n# x\n'),
      fc.constantFrom('', '\uFEFF'),
      (users, end, start) => parseUsers(start + users.join(end)) === `${users.join('\n')}\n`
    ),
    OPTIONS
  )
  t.pass()
})

t.test('a password in place of a hash is refused, and not shown', async t => {
  await fc.assert(
    fc.property(fc.array(user), fc.stringMatching(/^[A-Z0-9]{6,40}$/), (users, password) => {
      try {
        return parseUsers([...users, `ann:${password}`].join('\n')) === ''
      } catch (error) {
        const { message } = error as Error
        return message.startsWith(`line ${users.length + 1}:`) && !message.includes(password)
      }
    }),
    OPTIONS
  )
  t.throws(() => parseUsers('\n'), /no users/)
})

t.test('the parameters of a hash decide its cost, whatever its salt is', async t => {
  const prefixes = {
    acceptable: ['$2y$10$', '$5$', '$6$', '$6$rounds=50000$', '$y$j9T$', '$y$jAT$', '$1$rounds=99999$', '$apr1$'],
    costly: ['$2a$11$', '$2b$14$', '$5$rounds=50001$', '$6$rounds=700000$', '$y$jAU$', '$y$jDT$'],
    excessive: ['$2y$15$', '$2y$$', '$5$rounds=700001$', '$6$rounds=1e3$', '$y$jET$', '$y$j9T/j$', '$y$j9z$']
  }
  await fc.assert(
    fc.property(fc.stringMatching(/^[\w./$]{20,60}$/), rest =>
      Object.entries(prefixes).every(([cost, all]) => all.every(prefix => hashCost(prefix + rest) === cost))
    ),
    OPTIONS
  )
  t.pass()
})
