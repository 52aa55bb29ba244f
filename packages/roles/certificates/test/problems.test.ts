/** The problems of certificates, as a table. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import t from 'tap'
import { openHttp } from '../src/acme/authority.ts'
import { type Certificate, NEW } from '../src/certificate.ts'
import { certificateProblems } from '../src/monitoring/problems.ts'

const NOW = Date.parse('2030-01-01T00:00:00Z')
const at = (days: number): string => new Date(NOW + days * 86_400_000).toISOString()
const valid = (left: number, lifetime = 90) => ({
  fingerprint: 'f',
  issuedAt: at(left - lifetime),
  expiresAt: at(left)
})
const wildcard = { names: ['*.test'] }
const failed = { failures: 2, problem: 'the CA gets 404' }

const CASES: ReadonlyArray<readonly [string, ReadonlyArray<Partial<Certificate>>, RegExp, boolean?]> = [
  ['one that is being ordered', [{ ordering: true }], /^$/],
  ['one whose renewal is due', [valid(25)], /^$/],
  ['a short-lived one', [valid(3, 6)], /^$/],
  ['a failed order', [failed], /^critical order-failed: .*the CA gets 404$/],
  ['a failed order without a route', [{ ...failed, names: ['other.test'] }], /^warning order-failed/],
  [
    'the wildcard of a route, which needs DNS',
    [{ ...wildcard, automatic: true, problem: 'no CNAME' }],
    /^info needs-dns: .* of \*\.test$/
  ],
  [
    'an expired one whose living name has its own',
    [{ ...valid(-1), names: ['shop.test', 'dead.test'] }, valid(80)],
    /^warning expired/
  ],
  ['an added wildcard that needs DNS', [{ ...wildcard, problem: 'no CNAME' }], /^warning order-failed: .*no CNAME$/],
  ['a wildcard that the CA refuses', [{ ...wildcard, ...failed, automatic: true }], /^warning order-failed/],
  [
    'a wildcard that has lost its CNAME',
    [{ ...wildcard, ...valid(25), problem: 'no CNAME' }],
    /^warning renewal-failed/
  ],
  ['a failed renewal', [{ ...valid(25), ...failed }], /^warning renewal-failed: .*the CA gets 404$/],
  [
    'a renewal that has failed for weeks',
    [{ ...valid(1), ...failed }],
    /^warning expires-soon: .*2030-01-02.*gets 404$/
  ],
  ['an imported one that expires tomorrow', [{ ...valid(1, 1), source: 'imported' }], /^warning expires-soon/],
  ['an expired one', [valid(-1)], /^critical expired: .*2029-12-31/],
  ['an expired one that another one has replaced', [{ ...valid(-1), source: 'imported' }, valid(80)], /^$/],
  ['terms that nobody has agreed to', [{}], /^critical order-failed: .*agreed=true$/, false]
]
for (const [what, overs, expected, agreed = true] of CASES) {
  t.test(what, async t => {
    const certificates = overs.map(over => ({
      ...NEW,
      id: 'R1',
      name: 'shop.test',
      names: ['shop.test'],
      version: 1,
      index: 1,
      tags: {},
      ...over
    }))
    const found = certificateProblems({ certificates, invalid: [], hosts: ['shop.test'] }, agreed, NOW)
    t.match(found.map(({ severity, type, cause }) => `${severity} ${type}: ${cause}`).join('\n'), expected)
  })
}

t.test('the remedy points at the names only if the CA has refused them', async t => {
  const remedyAfter = (refusals: string): string | undefined => {
    const one = { ...NEW, ...failed, id: 'R1', name: 'a', names: ['a.test'], version: 1, index: 1, tags: { refusals } }
    return certificateProblems({ certificates: [one], invalid: [], hosts: [] }, true, NOW)[0]?.remedy
  }
  t.match(remedyAfter('0'), /^(?!.*port 80).*retried/)
  t.match(remedyAfter('1'), /retried.*port 80/)
  t.match(remedyAfter('2'), /^(?!.*retried).*port 80/)
})

t.test('the cause names a dead proxy, without its password', async t => {
  const closed = createServer()
  await once(closed.listen(0, '127.0.0.1'), 'listening')
  const host = `127.0.0.1:${(closed.address() as AddressInfo).port}`
  await once(closed.close(), 'close')
  Object.assign(process.env, { HIVEMIND_PROXY: `ann:hunter2@${host}`, NO_PROXY: 'none' })
  const directory = 'https://ca.test/'
  const http = await openHttp({ directory }, new AbortController().signal)
  await t.rejects(http.get(directory), { message: new RegExp(`^(?!.*hunter2).*through the proxy ${host}`) })
})
