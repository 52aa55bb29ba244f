/** Goal: a scope covers exactly the names that its patterns describe. */
import t from 'tap'
import { coversApp, coversHost, isAppPattern, isHostPattern, type TokenScope } from '../src/index.ts'

const scopeOf = (pattern: string): TokenScope => ({
  apps: [pattern],
  hosts: [pattern],
  grants: [],
  memoryMiB: 0,
  diskMiB: 0
})

/** All texts of up to `length` characters. */
const textsOf = (characters: string, length: number): string[] =>
  length === 0 ? [''] : ['', ...textsOf(characters, length - 1).flatMap(text => [...characters].map(one => one + text))]

t.test('every short pattern matches what a regular expression does whose star has no dot', async t => {
  const hosts = textsOf('ab.', 5)
  const differing = textsOf('ab.*', 4)
    .filter(isHostPattern)
    .filter(pattern => {
      const expression = new RegExp(`^${pattern.replaceAll('.', '\\.').replace('*', '[^.]*')}$`)
      return hosts.some(host => coversHost(scopeOf(pattern), host) !== expression.test(host))
    })
  t.same(differing, [])
})

t.test('a clone counts as its application, and no scope covers what has no application', async t => {
  const names = ['shop', 'shop.shadow-3', 'shop-2', 'shop.web', '', undefined]
  t.same(
    names.filter(name => coversApp(scopeOf('shop'), name)),
    ['shop', 'shop.shadow-3']
  )
  t.same(
    names.filter(name => coversApp(scopeOf('*'), name)),
    ['shop', 'shop.shadow-3', 'shop-2']
  )
  t.same(
    names.filter(name => coversApp(undefined, name)),
    names
  )
})

t.test('a pattern has at most one star, in its first label', async t => {
  t.same(['shop-*', '*', '', 'a*b*', 'Shop', 'a.b', 'a'.repeat(41)].filter(isAppPattern), ['shop-*', '*'])
  t.same(['*.a.b', 'pr-*.a', '', '.a', 'a.*', '*.*.a', 'a..b', 'tcp:80', 'a/b'].filter(isHostPattern), [
    '*.a.b',
    'pr-*.a'
  ])
})

t.test('the copy that tests a backup needs a scope for its source and for its own name', async t => {
  const scopes = [['shop-*'], ['*-verify-*'], ['shop'], ['shop*'], ['shop', 'shop-*']]
  t.strictSame(
    scopes.filter(apps => coversApp({ apps }, 'shop-verify-f8aff0')),
    [['shop*'], ['shop', 'shop-*']]
  )
  for (const name of ['shop-verify-emails', 'shop-verify-f8aff01']) t.ok(coversApp(scopeOf('shop-*'), name))
})
