/** What routes match, and how they are named. */
import { bySpecificity, parseMatch } from '@hivemind/contracts'
import t from 'tap'

import { findRoute, routeNameOf, uniqueKeyOf } from '../../src/routes/match.ts'

t.test('a match is parsed as people write it', async t => {
  t.same(parseMatch('shop.example.com/api/'), { host: 'shop.example.com', path: '/api' })
  t.same(parseMatch('https://Shop.Example.com'), { host: 'shop.example.com', path: '/' })
  t.same(parseMatch('*.example.com/users/*/orders'), { host: '*.example.com', path: '/users/*/orders' })
  t.same(parseMatch('münchen.example'), { host: 'xn--mnchen-3ya.example', path: '/' })
  t.same(parseMatch('*/status'), { host: '*', path: '/status' })
})

t.test('text with a meaning for nginx is refused', async t => {
  const texts = [
    'a.b/x;',
    'a.b/{x}',
    'a.b/$host',
    'a.b/"',
    'a b/x',
    'a.b/x y',
    'a.b/x\ny',
    'a.b/..',
    'a.b/x*',
    'a..b/',
    '-/',
    ''
  ]
  for (const text of texts) t.throws(() => parseMatch(text), SyntaxError, JSON.stringify(text))
})

t.test('different matches have different keys and names', async t => {
  const matches = [
    'a.b/',
    'a.b/x',
    'a.b/x/y',
    'a.b/x_y',
    'a.b/x-y',
    '*.a.b/',
    '*/',
    '*/x',
    'a.b/*',
    'a.b/+',
    'a.b/++',
    'a.b/~',
    'any.a.b/'
  ].map(parseMatch)
  t.equal(new Set(matches.map(uniqueKeyOf)).size, matches.length)
  t.equal(new Set(matches.map(routeNameOf)).size, matches.length)
  for (const match of matches) t.match(uniqueKeyOf(match), /^route-[A-Za-z0-9._:@/+-]{1,190}$/)
  t.equal(routeNameOf(parseMatch('my-shop.example.com/api')), 'my-shop.example.com_api')
})

t.test('more specific paths come first', async t => {
  const sorted = ['/api/x', '/api/*/y', '/api/*', '/api', '/*', '/']
  t.same(
    sorted
      .toReversed()
      .map(path => ({ path }))
      .toSorted(bySpecificity)
      .map(({ path }) => path),
    sorted
  )
})

t.test('a path matches whole segments only', async t => {
  const routes = ['a.b/api', 'a.b/'].map(parseMatch)
  const found = ['/api', '/api/', '/api/x', '/apiary'].map(path => findRoute(routes, 'a.b', path)?.path)
  t.same(found, ['/api', '/api', '/api', '/'])
})
