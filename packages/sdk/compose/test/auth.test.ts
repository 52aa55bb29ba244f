/** `auth` under `x-hivemind` names a secret with lines of htpasswd. */
import t from 'tap'
import { read, refusal, web } from './project.ts'

const USER = `ann:$6$salt$${'x'.repeat(86)}`

const project = (keys: string, users: string | Buffer = USER) => ({
  'compose.yaml': web(`x-hivemind: { ${keys} }`, 'secrets: { staff: { file: users } }'),
  users
})

t.test('the users reach the private part in one spelling, and no container', async t => {
  const keys = 'port: 1, auth: staff, route: [a.test, { route: a.test/hook, auth: false }]'
  for (const users of [USER, `# staff\r\n${USER} \r\n\r\n`, Buffer.from(`\uFEFF${USER}\r\n`, 'utf16le')]) {
    const [service] = read(project(keys, users)).services
    t.strictSame(
      [service?.spec.routes.map(({ auth }) => auth), service?.spec.secrets, service?.private.secrets],
      [['staff', ''], [], { staff: btoa(`${USER}\n`) }]
    )
  }
})

t.test('a mistake is refused, and no password is shown', async t => {
  const cases = [
    [project('port: 1, route: a.test, auth: staff', 'ann:hunter2'), /line 1: expected NAME:HASH/],
    [project('port: 1, route: a.test, auth: "ann:hunter2"'), /expected false, or the name/],
    [project('port: 1, route: a.test, auth: ""'), /expected false, or the name/],
    [project('auth: staff'), /expected a "route" beside it/]
  ] as const
  for (const [files, expected] of cases) {
    t.match(refusal(files), expected)
    t.notMatch(refusal(files), /hunter2/)
  }
})
