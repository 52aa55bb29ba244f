/** Process templates in a manifest: defaults are filled in, and a mistake is reported with its field. */
import { HivemindError } from '@hivemind/base'
import t from 'tap'
import { z } from 'zod'
import { defineRole, type ProcessInput } from '../../src/index.ts'

const role = (processes: Readonly<Record<string, ProcessInput>>) =>
  defineRole({
    name: 'pages',
    version: '1.0.0',
    holders: 'one',
    config: z.object({}),
    select: () => 0,
    reconcile() {},
    processes
  })

/** The error of a template, or `good`. */
function problemOf(template: ProcessInput, name = 'server'): string {
  try {
    role({ [name]: template })
    return 'good'
  } catch (error) {
    if (error instanceof HivemindError && error.code === 'HIVE_ROLE_MANIFEST') return error.message
    throw error
  }
}

t.test('a template needs only a program, and a role needs no template', async t => {
  t.same(role({}).manifest.processes, [])
  t.same(role({ server: { command: ['/bin/serve'] } }).manifest.processes, [
    {
      name: 'server',
      about: '',
      multiplicity: 1,
      opens: [],
      settings: {},
      managed: true,
      command: ['/bin/serve'],
      environment: {},
      endpoints: [],
      check: { type: 'none' },
      restarts: 5,
      stop: { signal: 'SIGTERM', ms: 10_000, kills: true }
    }
  ])
})

t.test('all fields of a template are accepted', async t => {
  t.equal(
    problemOf({
      command: ['/bin/serve', '{{port.http}}', '{{level}}', '{{name}}-{{member}}-{{instance}}', 'a{b}'],
      multiplicity: 2,
      opens: ['instances', 'level'],
      settings: { level: 'info' },
      environment: { LEVEL: '{{level}}' },
      endpoints: [{ name: 'http', port: 80 }],
      check: { type: 'tcp', endpoint: 'http' },
      user: 'www-data'
    }),
    'good'
  )
  t.equal(problemOf({ managed: false, check: { type: 'pid-file', path: '/run/{{name}}.pid' } }), 'good')
})

t.test('a mistake is reported with its field', async t => {
  const command = ['/bin/serve']
  const mistakes: ReadonlyArray<readonly [ProcessInput, RegExp]> = [
    [{}, /processes\.0\.command: expected a program/],
    [{ managed: false, command, check: { type: 'pid-file', path: '/p' } }, /command: must be omitted/],
    [{ managed: false }, /check: expected a port or a pid file/],
    [{ command, check: { type: 'tcp', endpoint: 'http' } }, /check: there is no endpoint "http"/],
    [
      {
        command,
        endpoints: [
          { name: 'a', port: 1 },
          { name: 'a', port: 2 }
        ]
      },
      /endpoints: expected unique names/
    ],
    [{ command, endpoints: [{ name: 'a', port: 70_000 }] }, /endpoints\.0\.port/],
    [{ command, opens: ['level'] }, /opens: there is no setting "level"/],
    [{ command, settings: { instances: '2' } }, /settings: instances is set by multiplicity/],
    [{ command: ['{{port.http}}'] }, /command: unknown placeholder \{\{port\.http\}\}; expected one of name, member/],
    [{ command, environment: { A: '{{b}}' } }, /environment: unknown placeholder \{\{b\}\}/],
    [{ managed: false, check: { type: 'pid-file', path: '{{x}}' } }, /check: unknown placeholder \{\{x\}\}/],
    [{ command, user: '-u' }, /processes\.0\.user: expected the name of an account/],
    [{ managed: false, user: 'x', check: { type: 'pid-file', path: '/p' } }, /user: must be omitted/],
    [{ command, multiplicity: 0 }, /multiplicity/]
  ]
  for (const [template, message] of mistakes) t.match(problemOf(template), message)
  t.match(problemOf({ command }, 'Server'), /processes\.0\.name/)
})
