/** The name of the token that `setup` makes. */
import { newAccessToken, readAccessToken } from '@hivemind/api/internal'
import t from 'tap'
import { setupTokenName } from '../../src/access/new-context.ts'

t.test('the token names the person and the computer, whatever they are called', async t => {
  t.equal(setupTokenName('1f', { USER: 'root', SUDO_USER: 'ann' }, 'Think_Pad.local'), 'setup-ann-think-pad-1f')
  for (const text of ['x'.repeat(99), '安', '-a b-']) {
    const name = setupTokenName('0123456789ab', { USER: text }, text)
    t.equal(readAccessToken(newAccessToken(name).text)?.name, name)
  }
})
