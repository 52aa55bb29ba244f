import t from 'tap'
import { ran } from '../running.ts'

/** Invalid command lines, with their message and hint. */
const LINES: ReadonlyArray<readonly [words: readonly string[], message: RegExp, hint?: RegExp]> = [
  [['nodes', 'list'], /no command "nodes"; did you mean "node"/],
  [['stauts'], /no command "stauts"; did you mean "status"/],
  [
    ['node', 'lst'],
    /"node" has no command "lst"; did you mean "list"/,
    /tree, rename, tag, add, start, stop, drain, remove/
  ],
  [['status', '--jsn'], /unknown option --jsn; did you mean "--json"/],
  [['log', 'append', '-type', 'x'], /-type has one dash/, /--type/],
  [['status', 'now'], /unexpected argument "now"/, /Usage: hivemind status/],
  [['role', 'enable', '.', '--on', 'b,', 'c,', 'd'], /"c,": the list of --on must not contain spaces/, /--on b,c,d\./],
  [['role', 'enable', '--on=b', ',', 'c', '.'], /the list of --on must not contain spaces/, /--on b,c\./],
  [['role', 'update', 'poll', '--on', 'b,', 'c'], /the list of --on must not contain spaces/, /--on b,c/],
  [['node', 'show'], /NAME is missing/, /hivemind node show <NAME>/],
  [['join'], /PEER is missing/],
  [['join', 'no where'], /PEER must be host:port.*found "no where"/],
  [['join', '127.0.0.1:99999'], /PEER must be a port from 0 to 65535; found "99999"/],
  [['join', '127.0.0.1:1', '--token', 'abc'], /invalid join token/],
  [['join', '127.0.0.1:1', '--token', 'abc', '--token-file', 'f'], /cannot be used together/],
  [['init', '--name', 'Not_A_Label'], /DNS label.*found "Not_A_Label"/],
  [['init', '--listen', 'x y'], /--listen must be host:port/],
  [['status', '--timeout', '10'], /--timeout must be a duration/],
  [['status', '-o', 'yaml'], /--output must be table, wide, json or ndjson; found "yaml"/],
  [['log', 'tail', '-n', '-3'], /-n|number/],
  [['log', 'tail', '-n', 'x'], /--number must be a whole number/],
  [['log', 'show', '0'], /index must be a whole number, at least 1; found "0"/],
  [['log', 'append', '{}'], /--type is missing/],
  [['log', 'append', '--type', 'x', '{'], /payload is not valid JSON/],
  [['join-request', 'deny', 'J-1'], /--reason is missing/],
  [['version', '-w'], /does not support --watch/],
  [['completion', 'bsh'], /found "bsh"; did you mean "bash"/],
  [['lab', 'up', '--voters', '9', '--dir', '/nonexistent'], /--voters must be 1 to 7; found 9/]
]

for (const [words, message, hint] of LINES) {
  t.test(`"hivemind ${words.join(' ')}" is rejected`, async t => {
    const { exit, out, err } = await ran([...words, '--data-dir', '/nonexistent/agent'])
    t.equal(exit, 2)
    t.equal(out, '')
    t.match(err, message)
    t.match(err, /nothing was changed/)
    if (hint !== undefined) t.match(err, hint)
  })
}

t.test('aliases of verbs work', async t => {
  for (const words of [
    ['node', 'ls'],
    ['node', 'list']
  ]) {
    t.match((await ran([...words, '--help'])).out, /^hivemind node list \[options\]/)
  }
})

t.test('global options may stand before the command', async t => {
  const { exit, out } = await ran(['-o', 'json', 'version'])
  t.equal(exit, 0)
  t.equal(JSON.parse(out).kind, 'Version')
})

t.test('usage errors are JSON on stderr with -o json', async t => {
  for (const words of [
    ['node', 'lst', '-o', 'json'],
    ['node', 'lst', '--json'],
    ['node', 'lst', '-ojson'],
    ['node', 'lst', '--output=ndjson']
  ]) {
    const { err, out } = await ran(words)
    t.equal(out, '')
    t.match(JSON.parse(err), {
      apiVersion: 'hivemind/v1',
      kind: 'Error',
      error: { code: 'HIVE_CLI_USAGE', exit: 2, changed: 'no', retry: 'no' }
    })
  }
  t.equal(JSON.parse((await ran(['node', 'lst'], { env: { HIVEMIND_OUTPUT: 'json' } })).err).kind, 'Error')
})
