import type { JoinTokenText } from '@hivemind/api/internal'
import type { ErrorDetails } from '@hivemind/base'
import t from 'tap'
import { type PeerProbe, peerChecks, preflightExitCode } from '../../src/commands/cluster/join.ts'
import { VERSION } from '../../src/version.ts'

const error = (code: string, exit: ErrorDetails['exit']): ErrorDetails =>
  ({ code, message: 'because', hint: 'Do this.', exit, status: 409, changed: 'no', retry: 'no' }) as ErrorDetails

const shown: NonNullable<PeerProbe['shown']> = {
  cluster: 'c-1',
  clusterName: 'lab',
  epoch: 2,
  leader: '12D3a',
  degraded: '',
  version: VERSION,
  error: null
}

const seen = (more: Partial<PeerProbe>): PeerProbe => ({
  address: 'h:7400',
  resolved: ['10.0.0.5'],
  connectMs: 0.4,
  id: '12D3a',
  roundTripMs: 12,
  clockAheadMs: 3,
  shown,
  trouble: null,
  listenError: null,
  ...more
})

const token: JoinTokenText = { cluster: 'c-1', id: 'tok-1', secret: '00'.repeat(32), voters: [], expiresAt: 0 }

const verdicts = (probe: PeerProbe, asked = { token: token as JoinTokenText | null, voter: false }): string =>
  peerChecks(probe, asked)
    .map(({ name, verdict }) => `${name} ${verdict}`)
    .join(', ')

t.test('all checks pass for a good peer', async t => {
  t.equal(verdicts(seen({})), 'name ok, connection ok, agent ok, cluster ok, version ok, clock ok, token ok, join ok')
  t.equal(preflightExitCode([seen({})]), 0)
})

t.test('the checks end with the first step that fails, with its remedy', async t => {
  const trouble = error('HIVE_LOOK_CONNECT', 3)
  const probe = seen({ connectMs: null, id: null, roundTripMs: null, clockAheadMs: null, shown: null, trouble })
  t.equal(verdicts(probe), 'name ok, connection failing')
  t.equal(peerChecks(probe, { token, voter: false }).at(-1)?.remedy, 'Do this.')
  t.equal(verdicts({ ...probe, resolved: null }), 'name failing')
  t.equal(verdicts({ ...probe, connectMs: 1 }), 'name ok, connection ok, agent failing')
  t.equal(preflightExitCode([probe]), 3)
})

t.test('an expected rejection fails the join check and sets the exit code', async t => {
  const probe = seen({ shown: { ...shown, error: error('HIVE_TOKEN_USED', 9) } })
  t.match(verdicts(probe), /join failing$/)
  t.equal(preflightExitCode([probe]), 9)
  t.equal(preflightExitCode([probe, seen({})]), 0, 'one good peer is enough')
})

t.test('a different version, cluster or clock and a degraded cluster are reported', async t => {
  t.match(verdicts(seen({ shown: { ...shown, version: '99.0.0' } })), /version failing/)
  t.match(verdicts(seen({ shown: { ...shown, cluster: 'c-2' } })), /token failing/)
  t.match(verdicts(seen({ clockAheadMs: -5_000 })), /clock warning/)
  const degraded = seen({ shown: { ...shown, degraded: 'no leader has a quorum' } })
  t.match(verdicts(degraded), /cluster failing/)
  t.equal(preflightExitCode([degraded]), 7)
})

t.test('a join without a token needs approval', async t => {
  t.match(verdicts(seen({}), { token: null, voter: true }), /clock ok, join warning$/)
})

t.test('a node that the peer cannot dial back, or that cannot listen, is warned', async t => {
  const dialled = (result: 'reached' | 'unreached' | 'unchecked'): PeerProbe =>
    seen({ shown: { ...shown, address: { result, reason: 'no answer' } } })
  t.match(verdicts(dialled('reached')), /address ok/)
  t.match(verdicts(dialled('unreached')), /address warning/)
  t.match(verdicts(dialled('unchecked')), /address warning/)
  t.match(verdicts(seen({ listenError: error('HIVE_NET_LISTEN', 3) })), /address warning/)
})
