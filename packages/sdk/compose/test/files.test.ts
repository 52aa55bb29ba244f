/** How the files of a project are found, decoded and merged, and their limits. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: this is the syntax of Compose.
import t from 'tap'
import { readYaml } from '../src/index.ts'
import { type Files, notesOf, read, refusal, web } from './project.ts'

const numbered = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => line(index)).join('\n')

t.test('an override file replaces, joins and removes by the rules of Compose', async t => {
  const [service] = read({
    'compose.yaml': web(
      'command: [a, b]\nenvironment: [A=1, B=1, C=1]\nports: [1001:1]\nuser: old\n' +
        'cap_drop: [CHOWN]\nvolumes: [/one:/x, /one:/y]\nhealthcheck: { test: [CMD, a], retries: 2 }'
    ),
    'compose.override.yaml': web(
      'command: [c]\nenvironment: { B: 2, C: }\nports: [1002:2]\nuser: !reset\n' +
        'cap_drop: !override [KILL]\nvolumes: [/two:/x]\nhealthcheck: { test: [CMD, b] }'
    )
  }).services
  t.strictSame(service?.private.environment, { A: '1', B: '2' })
  t.strictSame(service?.spec.container, {
    command: ['c'],
    stopSeconds: 10,
    restartPolicy: 'on-failure',
    healthCheck: { command: ['b'], retries: 2 },
    capDrop: ['KILL']
  })
  t.strictSame(
    service?.spec.ports.map(({ target }) => target),
    [1, 2]
  )
  t.strictSame(
    service?.spec.rights?.hostPaths?.map(({ source }) => source),
    ['/two', '/one']
  )
})

t.test('a reason names the file that has the key', async t => {
  t.match(
    refusal({ 'a.yaml': web('user: a'), 'b.yaml': web('\npid: host') }, { files: ['a.yaml', 'b.yaml'] }),
    /^b.yaml:5: /
  )
})

t.test('the shell takes precedence over .env, and environment over env_file', async t => {
  const { services } = read(
    {
      'compose.yaml': web('env_file: [one.env, two.env]\nenvironment: [A=$A, B, C=own, "D=$$A"]'),
      '.env': 'A=dot\nexport B = "two\\nlines" # why\n',
      'one.env': "C=one\nE=one\nF='$A'",
      'two.env': 'E=${B:+two} # why'
    },
    { environment: { A: 'shell' } }
  )
  t.strictSame(services[0]?.private.environment, { A: 'shell', B: 'two\nlines', C: 'own', D: '$A', E: 'two', F: '$A' })
})

t.test('the .env that names the files also has variables for them', async t => {
  const files = { '.env': 'COMPOSE_FILE=deploy/a.yaml\nWHO=me', 'deploy/a.yaml': web('user: $WHO') }
  t.equal(read(files).services[0]?.spec.container.runAs, 'me')
})

t.test('the name comes from the option, the variable, the file or the folder', async t => {
  const named = web('', 'name: My_App')
  const environment = { COMPOSE_PROJECT_NAME: 'variable' }
  t.strictSame(
    [read(named, { name: 'option', environment }), read(named, { environment }), read(named), read(web(''))].map(
      ({ name }) => name
    ),
    ['option', 'variable', 'my-app', 'shop']
  )
})

t.test('own keys take precedence over merged ones, and earlier anchors over later ones', async t => {
  t.strictSame(readYaml('a: &a { x: 1, y: 1 }\nb: &b { y: 2, z: 2 }\nc: { x: 3, <<: [*a, *b] }', 'f').value, {
    a: { x: 1, y: 1 },
    b: { y: 2, z: 2 },
    c: { x: 3, y: 1, z: 2 }
  })
})

t.test('paths of an extended or included file begin in its folder', async t => {
  const { services, directory } = read({
    'compose.yaml':
      'include: [db/compose.yaml]\nservices:\n' + '  web: { extends: { file: lib/base.yaml, service: base }, user: b }',
    'lib/base.yaml': 'services: { base: { build: ., user: a } }',
    'lib/Dockerfile': '',
    'db/compose.yaml': 'services: { db: { image: $IMAGE, volumes: [./data:/data] } }',
    'db/.env': 'IMAGE=postgres'
  })
  t.match(services, [
    { image: { reference: 'postgres' }, spec: { volumes: [{ name: 'dir.db.data' }] } },
    { image: { context: `${directory}/lib` }, spec: { container: { runAs: 'b' } } }
  ])
})

t.test('a service of a profile runs only on request', async t => {
  const text = web('', '  debug: { image: a, profiles: [tools] }')
  t.match(notesOf(read(text)), /services.debug: left out; add --profile tools/)
  t.strictSame(
    [read(text), read(text, { profiles: ['tools'] })].map(({ services }) => services.length),
    [1, 2]
  )
})

const SAVED: Readonly<Record<string, (text: string) => string | Uint8Array>> = {
  'a byte order mark': text => `\ufeff${text}`,
  CRLF: text => text.replaceAll('\n', '\r\n'),
  CR: text => text.replaceAll('\n', '\r'),
  'UTF-16': text => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le')
}
for (const [form, save] of Object.entries(SAVED)) {
  t.test(`files with ${form} give the same values`, async t => {
    const files = { 'compose.yaml': save(web('environment:\n  A: |\n    $A\n    $B')), '.env': save('A=ä\nB="b"\n') }
    t.strictSame(read(files).services[0]?.private.environment, { A: 'ä\nb\n' })
  })
}

t.test('a string value may contain a Markdown fence and no-break spaces', async t => {
  const [service] = read(web('environment:\n  A: 1\u00a0km\n  B: |\n    ```\n    \u00a0x')).services
  t.match(service?.private.environment, { A: '1\u00a0km', B: '```\n\u00a0x' })
})

const REFUSED: ReadonlyArray<readonly [string, Files | string, RegExp]> = [
  ['a folder without a Compose file', { other: '' }, /there is no compose.yaml/],
  ['an empty file', '# nothing', /it is empty/],
  ['a fence of Markdown', `\`\`\`yaml\n${web('')}\n\`\`\``, /:1: .*Markdown code fence/],
  ['no-break spaces that indent', 'services:\n\u00a0\u00a0web:\n\u00a0\u00a0\u00a0image: a', /:2: .*no-break space/],
  ['a no-break space after a colon', web('user:\u00a0me'), /:4: .*no-break space/],
  ['a no-break space after a dash', web('ports:\n  -\u00a01:1'), /:5: .*no-break space/],
  ['a tab', 'services:\n\tweb: {}', /:2: this line is indented with a tab/],
  ['a line of a quoted text that is not indented', web('command: "a\nb"'), /:4: .*not indented more than its key/],
  ['Latin-1', { 'compose.yaml': Buffer.from(web('user: ä'), 'latin1') }, /not UTF-8; save it as UTF-8/],
  ['a key that is there twice', web('image: b'), /:4: the key "image" is already defined on line 3/],
  ['a password that YAML takes for a tag', web('user: !hunter2'), /^compose.yaml:4: (?!.*hunter2)/],
  ['a password that YAML takes for an alias', web('user: *hunter2'), /^compose.yaml:4: (?!.*hunter2)/],
  ['a bad line of .env', { 'compose.yaml': web(''), '.env': 'A=1\nhunter2 x' }, /^.env:2: (?!.*hunter2)/],
  ['a huge file', `# ${'x'.repeat(2_000_000)}`, /too large/],
  ['deep brackets', `a: ${'['.repeat(500_000)}`, /nested more than 40/],
  ['deep dashes', '- '.repeat(400_000), /nested more than 40/],
  ['depth by aliases', `a0: &a0 [x]\n${numbered(99, n => `a${n + 1}: &a${n + 1} [*a${n}]`)}`, /nested more than 40/],
  [
    'exploding aliases',
    `a0: &a0 [x]\n${numbered(30, n => `a${n + 1}: &a${n + 1} [*a${n}, *a${n}]`)}`,
    /aliases expand/
  ],
  ['a long text that aliases repeat', `a: &a ${'x'.repeat(99_999)}\nb: [${'*a, '.repeat(99)}]`, /aliases expand/],
  ['an alias in its own anchor', 'a: &a [*a]', /inside the value/],
  [
    'exploding variables',
    { 'compose.yaml': web(''), '.env': `A=x\n${numbered(99, () => 'A=$A$A')}` },
    /expand to more/
  ],
  ['a file that includes itself', 'include: [compose.yaml]', /in a cycle/],
  ['a service that extends itself', web('extends: web'), /in a cycle/],
  ['too many services', `services:\n${numbered(257, n => `  s${n}: { image: a }`)}`, /at most 256 services/]
]
for (const [what, files, reason] of REFUSED)
  t.test(`${what} is refused`, async t => {
    t.match(refusal(files), reason)
  })
