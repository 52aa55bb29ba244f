import t from 'tap'
import { areCompatible, isOlder } from '../src/index.ts'

t.test('versions without a breaking change are compatible', async t => {
  const pairs = [
    ['0.1.0', '0.1.0'],
    ['0.1.0', '0.1.9'],
    ['1.0.0', '1.7.3'],
    ['2.3.4-rc.1', '2.0.0']
  ] as const
  for (const [one, other] of pairs) t.ok(areCompatible(one, other), `${one} and ${other}`)
})

t.test('versions with a breaking change are incompatible', async t => {
  for (const [one, other] of [
    ['0.1.0', '0.2.0'],
    ['1.0.0', '2.0.0'],
    ['0.1.0', '1.1.0'],
    ['1.0.0', '10.0.0']
  ] as const)
    t.notOk(areCompatible(one, other), `${one} and ${other}`)
})

t.test('an invalid version is compatible with none, not even itself', async t => {
  for (const text of ['', '1', 'v1.0.0', '01.0.0', 'latest', `${'9'.repeat(40)}.0.0`])
    t.notOk(areCompatible(text, text), text)
})

t.test('releases are ordered by their numbers', async t => {
  for (const [older, newer] of [
    ['0.1.0', '0.1.1'],
    ['0.1.9', '0.1.10'],
    ['0.9.9', '1.0.0'],
    ['?', '0.1.0']
  ] as const) {
    t.ok(isOlder(older, newer), `${older} and ${newer}`)
    t.notOk(isOlder(newer, older), `${newer} and ${older}`)
  }
  t.notOk(isOlder('0.1.1-rc.1', '0.1.1'), 'a release candidate has what its release has')
})
