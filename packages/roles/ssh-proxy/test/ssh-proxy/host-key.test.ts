/** What becomes of the files that people give as the host key. Starts ssh-keygen and sshd. */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { FILES, makeRuntimeDirectory } from '../../src/ssh-proxy/sessions.ts'
import { HostKey } from '../../src/ssh-proxy/sshd/host-key.ts'

function makeKey(name: string, passphrase = ''): string {
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', passphrase, '-f', name])
  return readFileSync(name, 'utf8')
}

const skip = !existsSync('/usr/sbin/sshd') && 'needs sshd'

t.test('a file that is no host key never replaces one', { skip }, async t => {
  t.chdir(t.testdir())
  makeRuntimeDirectory()
  const good = makeKey('good')
  const locked = makeKey('locked', 'a passphrase')
  const hostKey = new HostKey()
  const give = async (text: string): Promise<string> => {
    await hostKey.write({ secret: async () => text })
    return readFileSync(FILES.hostKey, 'utf8')
  }
  const publicKey = readFileSync('good.pub', 'utf8')
  writeFileSync(FILES.hostKey, publicKey)
  t.match(await give(publicKey), /PRIVATE KEY/, 'a node without a key that works makes its own')
  t.equal(await give(`\ufeff${good.replaceAll('\n', '\r\n  ')}`), good)
  for (const [text, problem] of [
    [publicKey, /public key/],
    [locked, /passphrase/],
    [good.slice(0, 200), /damaged/],
    ['', /not a private key/],
    ['PuTTY-User-Key-File-3: ssh-ed25519\nAAAA', /PuTTY/],
    [good, /^$/]
  ] as const) {
    t.equal(await give(text), good)
    t.match(hostKey.problem, problem)
    t.equal(hostKey.isShared, text === good)
  }
  const unknown = Object.assign(new Error('no such secret'), { code: 'HIVE_SECRET_UNKNOWN' })
  await hostKey.write({
    secret: async () => {
      throw unknown
    }
  })
  t.equal(hostKey.isShared, false, 'a new proxy would not get the key of a removed secret')
})
