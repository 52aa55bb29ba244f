/** Parsing and matching of selectors. */
import t from 'tap'
import { readSelector, selects } from '../src/index.ts'

const chosen = (text: string, tags: Readonly<Record<string, string>>): boolean => {
  const selector = readSelector(text)
  if ('code' in selector) throw new Error(selector.message)
  return selects(selector, tags)
}

t.test('all conditions must match, and a missing tag differs from every value', async t => {
  const tags = { zone: 'ams', env: '' }
  for (const good of ['', 'zone=ams', 'zone', 'zone!=fra', '!rack', 'rack!=7', 'env=', ' zone=ams , !rack ']) {
    t.ok(chosen(good, tags), good)
  }
  for (const bad of ['zone=fra', 'rack', '!zone', 'zone!=ams', 'zone=ams,rack=7', 'env=prod'])
    t.notOk(chosen(bad, tags), bad)
})

t.test('inherited properties of objects are no tags', async t => {
  t.notOk(chosen('constructor', {}))
  t.ok(chosen('!constructor', {}))
})

t.test('an invalid condition is an error', async t => {
  for (const wrong of [',', 'Zone=a', 'a=b=c', 'zone==ams', '=x', '!', 'a b', Array(17).fill('a').join()]) {
    t.match(readSelector(wrong), { code: 'HIVE_SELECTOR' }, wrong)
  }
})
