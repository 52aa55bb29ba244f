/** The problems of a proxy, as a table. */
import t from 'tap'
import { type ProxyHealth, proxyProblems } from '../../src/ssh-proxy/problems.ts'

const CASES: ReadonlyArray<readonly [string, Partial<ProxyHealth>, RegExp]> = [
  ['a proxy that serves', {}, /^$/],
  ['one without a quorum at its start', { isWaiting: true }, /^users-not-applied node\/a: .*quorum/],
  ['one whose port is in use', { failure: 'EADDRINUSE' }, /^users-not-applied node\/a: .*EADDRINUSE$/],
  ['one that fails its probe', { probe: 'timeout' }, /^not-answering role\/ssh-proxy: .*timeout$/],
  ['one with a wrong host key', { hostKey: 'it has a passphrase' }, /^host-key-unusable node\/a: .*passphrase$/],
  ['one whose guard does not work', { guard: 'seccomp: busy' }, /^targets-unchecked node\/a: .*busy$/],
  ['one with users and no targets', { lacksTargets: true }, /^no-targets role\/ssh-proxy/],
  ['one with a wide range', { partlyClosed: ['0.0.0.0/0:*'] }, /^targets-partly-closed .*through 0.0.0.0\/0:\*$/],
  ['proxies that are all full', { areAllFull: true }, /^no-room role\/ssh-proxy/]
]
for (const [what, over, expected] of CASES) {
  t.test(what, async t => {
    const found = proxyProblems({
      node: 'a',
      isWaiting: false,
      failure: '',
      probe: '',
      hostKey: '',
      guard: '',
      areAllFull: false,
      lacksTargets: false,
      partlyClosed: [],
      ...over
    })
    t.match(found.map(({ type, object, cause }) => `${type} ${object}: ${cause}`).join('\n'), expected)
  })
}

t.test('the last proxy advises to end its drain', async t => {
  const [problem] = proxyProblems({
    node: 'a',
    isWaiting: false,
    failure: '',
    hostKey: '',
    guard: '',
    lacksTargets: false,
    partlyClosed: [],
    probe: '',
    areAllFull: true,
    isDraining: true
  })
  t.match(problem?.remedy, /hivemind node drain a --undo$/)
})

t.test('full proxies of a pool point at its maximum, and not at adding a node', async t => {
  const [problem] = proxyProblems({
    node: 'a',
    isWaiting: false,
    failure: '',
    hostKey: '',
    guard: '',
    lacksTargets: false,
    partlyClosed: [],
    probe: '',
    areAllFull: true,
    pool: 'px'
  })
  t.match(problem?.remedy, /^(?!.*node add).*hivemind pool change px --maximum NUMBER/)
  t.strictSame(problem?.dependsOn, ['pool/px', 'budget/px', 'budget/*'])
})
