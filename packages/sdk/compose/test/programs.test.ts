// biome-ignore-all lint/suspicious/noTemplateCurlyInString: they are those of Compose.
import { withPlainPrograms } from '@hivemind/contracts'
import t from 'tap'
import type { ProjectService } from '../src/index.ts'
import { type Files, read, refusal, web } from './project.ts'

const environment = { DB_PASSWORD: 'hunter2', FLAGS: '-a "b c"', EMPTY: '' }
const serviceOf = (files: Files | string): ProjectService => read(files, { environment }).services[0] as ProjectService

t.test('a program with variables is private, and runs as if their values were in the file', async t => {
  for (const [keys, written] of [
    ['command: serve --key ${DB_PASSWORD}', 'command: serve --key hunter2'],
    ['command: serve $FLAGS', 'command: serve -a "b c"'],
    ['command: [serve, $FLAGS, "$$HOME"]', `command: [serve, '-a "b c"', "$$HOME"]`],
    ['command: $EMPTY', 'command: ""'],
    ['entrypoint: $EMPTY', 'entrypoint: ""'],
    ['entrypoint: serve ${UNSET:-hunter2}', 'entrypoint: serve hunter2'],
    ['healthcheck: { test: ping $DB_PASSWORD, retries: 2 }', 'healthcheck: { test: ping hunter2, retries: 2 }'],
    ['healthcheck: { test: [CMD, ping, $DB_PASSWORD] }', 'healthcheck: { test: [CMD, ping, hunter2] }'],
    ['healthcheck: { test: [CMD-SHELL, ping $DB_PASSWORD] }', 'healthcheck: { test: [CMD-SHELL, ping hunter2] }']
  ] as const) {
    const service = serviceOf(web(keys))
    t.notMatch(JSON.stringify(service.spec), /hunter2|b c/, keys)
    t.ok(service.templates?.programs)
    t.strictSame(withPlainPrograms(service).spec, serviceOf(web(written)).spec)
  }
})

t.test('the spec shows the names of the variables', async t => {
  const { container } = serviceOf(web('command: serve --key=${DB_PASSWORD:?} "$FLAGS"')).spec
  t.strictSame(container.command, ['serve', '--key=${DB_PASSWORD}', '${FLAGS}'])
})

t.test('a program without variables, or a disabled check, stays in the spec', async t => {
  for (const keys of ['command: sh -c "serve $$DB_PASSWORD"', 'healthcheck: { test: ping $FLAGS, disable: true }'])
    t.strictSame(serviceOf(web(keys)).private, { environment: {}, secrets: {} }, keys)
})

t.test('an invalid program gets one error', async t => {
  for (const keys of ['command: a $FLAGS && b', 'command: { a: $FLAGS }', 'healthcheck: { test: [RUN, $FLAGS] }'])
    t.match(refusal(web(keys), { environment }), /^compose\.yaml:4: [^\n]+$/, keys)
})

t.test('a secret variable in any other field of the spec is reported', async t => {
  const fieldsOf = (files: Files | string): string[] =>
    serviceOf(files).revealed?.map(({ field, variable }) => `${variable} ${field}`) ?? []
  const route = (keys: string): string => web(`x-hivemind: { route: shop.test, port: 80, ${keys} }`)
  t.strictSame(fieldsOf(route('test: "GET /up?k=${DB_PASSWORD}"')), ['DB_PASSWORD routes'])
  t.strictSame(fieldsOf(web('user: $DB_PASSWORD')), ['DB_PASSWORD runAs'])
  t.strictSame(fieldsOf(web('volumes: ["/srv/$DB_PASSWORD:/data"]')), ['DB_PASSWORD rights'])
  t.strictSame(fieldsOf({ 'compose.yaml': web('working_dir: $DIR'), '.env': 'DIR=/$DB_PASSWORD' }), [
    'DB_PASSWORD workdir'
  ])
  t.strictSame(fieldsOf(web('hostname: hunter2\nenvironment: [DB_PASSWORD]\nlabels: [a=$DB_PASSWORD]')), [])
})
