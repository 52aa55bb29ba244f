/**
 * Text of users never becomes syntax of nginx or Lua code: random routes are checked, rendered and loaded by the real
 * nginx, which must answer each with its own text, and choose the same route for a request as `findRoute`.
 */

import { readFileSync } from 'node:fs'
import { matchText } from '@hivemind/contracts'
import * as fc from 'fast-check'
import t from 'tap'
import { ALLOWED_DIRECTIVES, directiveText, parseDirective, splitDirectives } from '../../src/routes/directive.ts'
import { findRoute } from '../../src/routes/match.ts'
import { type Route, readRoute } from '../../src/routes/route.ts'
import { parseTarget } from '../../src/routes/target.ts'
import { Nginx, skip } from '../nginx.ts'

const SEED = 1
const nginx = new Nginx()
t.teardown(async () => await nginx.stop())

/** What means something to nginx, Lua, a shell or a page. */
const signs = fc.constantFrom(
  ';',
  '{',
  '}',
  '"',
  "'",
  '\\',
  '#',
  '$',
  '${',
  '$host',
  '\n',
  '\r',
  '\t',
  '\0',
  ' ',
  '..',
  '//',
  '*',
  '~',
  '^',
  '(',
  ')',
  '[[',
  ']]',
  '--',
  '%',
  '%0a',
  '<',
  '>',
  '&',
  'ü',
  '\u2028',
  '; }',
  '" }',
  'include /etc/passwd;',
  '} location /x { return 200 x; }',
  '`id`',
  'ngx.exit(200)',
  'a',
  'b',
  '/',
  '.'
)
const hostile = fc.array(signs, { maxLength: 6 }).map(parts => parts.join(''))
const segment = fc.constantFrom('a', 'b', 'a.b', '*', 'a-1', '~x', 'c++')
const path = fc.array(segment, { maxLength: 4 }).map(segments => `/${segments.join('/')}`)
const host = fc.constantFrom('x.test', 'y.x.test', '*.x.test', '*', 'z.test')
const either = (usual: fc.Arbitrary<string>): fc.Arbitrary<string> => fc.oneof({ weight: 9, arbitrary: usual }, hostile)

const definition = fc.record({
  host: either(host),
  path: either(path),
  to: fc.tuple(either(fc.constantFrom('service:api', 'https://x.test/a'))),
  maintenance: hostile.map(text => `down ${text}`),
  directives: fc.tuple(
    hostile.map(text => `add_header X-Text "${text.replace(/["\\$]/g, '\\$&')}" always`),
    either(fc.constant('etag on'))
  )
})

/** Random routes that pass validation, at most one for each host and path. */
async function randomRoutes(count: number): Promise<readonly Route[]> {
  const definitions = await fc.sample(definition, { numRuns: count, seed: SEED })
  const read = definitions.map((definition, at) => readRoute({ id: `R${at}`, name: `route-${at}`, definition }))
  const routes = read
    .filter(route => typeof route !== 'string')
    .filter(({ directives }) => directives.every(words => !words.some(word => word.includes('$')))) // Variables.
  return [...new Map(routes.map(route => [matchText(route), route])).values()]
}

t.test('nginx answers with the text of the route that matches best', { skip }, async t => {
  const routes = await randomRoutes(1_000)
  t.ok(routes.length > 100, `${routes.length} routes`)
  await nginx.start(routes)
  const requests = await fc.sample(
    fc.tuple(
      fc.constantFrom('x.test', 'y.x.test', 'q.x.test', 'z.test', 'other'),
      fc
        .array(fc.constantFrom('a', 'b', 'a.b', 'a-1', '~x', 'c++', 'd'), { maxLength: 5 })
        .map(parts => `/${parts.join('/')}`)
    ),
    { numRuns: 150, seed: SEED }
  )
  for (const [host, path] of requests) {
    const expected = findRoute(routes, host, path)
    const { status, text, headers } = await nginx.ask(host, path)
    if (expected === null) t.equal(status, 404, `${host}${path}`)
    else {
      const { title } = JSON.parse(text) as { readonly title: string }
      t.equal(title, expected.maintenance, `${host}${path} by ${matchText(expected)}`)
      const [, , header = ''] = expected.directives.find(([, name]) => name === 'X-Text') ?? []
      t.equal(Buffer.from(String(headers['x-text'] ?? ''), 'latin1').toString(), header.replace(/^ +| +$/g, ''))
    }
  }
})

t.test('directives are split and quoted as nginx reads them', async t => {
  t.same(parseDirective('add_header X-A "b; \\"c\\" d" always;'), ['add_header', 'X-A', 'b; "c" d', 'always'])
  t.equal(directiveText(parseDirective('rewrite ^/a\\.b$ /c break')), 'rewrite "^/a\\\\.b$" /c break;')
  t.same(splitDirectives('add_header X "a;b"; expires 1h;'), ['add_header X "a;b"', 'expires 1h'])
  const texts = [
    'expires 1h; include x',
    'expires {',
    'expires "1h',
    'expires 1h }',
    'include x',
    'if (a) {',
    '',
    'expires "1"h'
  ]
  for (const text of texts) t.throws(() => parseDirective(text), SyntaxError, text)
})

t.test('the manual lists all directives that are allowed', async t => {
  const manual = readFileSync(new URL('../../../../../docs/reference/routes.md', import.meta.url), 'utf8')
  t.same(
    [...ALLOWED_DIRECTIVES].filter(name => !manual.includes(`\`${name}\``)),
    []
  )
})

t.test('targets with a meaning for nginx are refused', async t => {
  const texts = [
    'service:a;b',
    'service:$x',
    'http://a b',
    'http://a/$x',
    'http://a/;',
    'http://a?b',
    'http://u:p@a',
    'files:/a;',
    'files:/a/../b',
    'files:a',
    'files:/a$b',
    'bucket:http://',
    'ftp://x',
    'http://a:99999',
    'http://a/%0a',
    ''
  ]
  for (const text of texts) t.throws(() => parseTarget(text), SyntaxError, text)
  t.same(parseTarget('http://[::1]:80/'), { type: 'server', secure: false, host: '::1', port: 80, base: '/' })
})
