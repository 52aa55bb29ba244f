/**
 * Goal: a command refuses a file or pipe that never ends, and states its limit. Method: one agent, `/dev/zero` and
 * `yes`. Each process has a limit on its memory, so that a mistake cannot harm the machine.
 */
import t from 'tap'
import { runSystem, startSite } from '../rig/index.ts'

const LIMITED = ['prlimit', `--data=${2 * 2 ** 30}`]
const site = await startSite({ t, timeout: '60s', nodes: { a: { prefix: LIMITED } } })
const tooLarge = (bytes: number): string => `too large; expected at most ${bytes} bytes`
const TEXT = tooLarge(64 * 2 ** 20)
const SECRET = tooLarge(131_072)

/** @param source - a shell command that writes the input */
const pipedFrom = (source: string, line: string) =>
  site.a.try(line, { prefix: [...LIMITED, 'sh', '-c', `${source} | "$@"`, 'sh'] })

for (const [line, stderr] of [
  ['dns import FILE', TEXT],
  ['resource create server web -d @FILE', TEXT],
  ['backup enable s3:http://127.0.0.1:1/bucket --keys-file FILE', TEXT],
  ['secret set token --file FILE', SECRET],
  ['secret unlock --recovery-key-file FILE', SECRET],
  ['apply -f FILE', 'too large; expected at most']
] as const) {
  t.test(`${line} refuses an endless device and an endless pipe`, async t => {
    t.match(await site.a.try(line.replace('FILE', '/dev/zero'), { prefix: LIMITED }), { code: 2, stderr })
    t.match(await pipedFrom('yes', line.replace('FILE', '-')), { code: 2, stderr })
  })
}

t.test('commands that read stdin by default refuse an endless pipe', async t => {
  for (const line of ['secret set token', 'secret unlock'])
    t.match(await pipedFrom('yes', line), { code: 2, stderr: SECRET }, line)
})

t.test('log append refuses an endless line, and endless UTF-16', async t => {
  t.match(await pipedFrom('cat /dev/zero', 'log append --type t -'), { code: 2, stderr: 'longer than 8388608 bytes' })
  const utf16 = String.raw`{ printf '\377\376'; yes | tr '\n' '\0'; }`
  t.match(await pipedFrom(utf16, 'log append --type t -'), { code: 2, stderr: 'limited to 67108864 bytes' })
})

t.test('the commands for recovery refuse an endless file', async t => {
  const spare = await site.add('spare')
  const imported = await spare.try('state import /dev/zero --listen', spare.address, { prefix: LIMITED })
  t.match(imported, { code: 2, stderr: tooLarge(512 * 2 ** 20) })
  t.match(await site.a.try('recover plan /dev/zero', { prefix: LIMITED }), { stderr: tooLarge(16 * 2 ** 20) })
})

t.test('the agent refuses a certificate that is endless or never comes, and keeps running', async t => {
  runSystem('mkfifo', site.path('pipe'))
  for (const file of ['/dev/zero', site.path('pipe')]) {
    const { stderr } = await site.a.try(`agent https on --listen 127.0.0.1:1 --certificate ${file} --key ${file}`)
    t.match(stderr, `${file} cannot be read: it is not a file`)
  }
  await t.resolves(site.a.run('status'))
})
