/** The problems of the roles that bring clients to services. */

import { NEW } from '../../packages/roles/certificates/src/certificate.ts'
import { certificateProblems } from '../../packages/roles/certificates/src/monitoring/problems.ts'
import {
  serverProblems,
  notAnsweringProblem as silentNameServer
} from '../../packages/roles/dns/src/monitoring/problems.ts'
import { addressProblems } from '../../packages/roles/floating-ip/src/monitoring/problems.ts'
import { clusterProblems } from '../../packages/roles/nginx/src/clusters/monitoring.ts'
import { TargetGuard } from '../../packages/roles/nginx/src/instances/target-guard.ts'
import { redirectLoopProblem } from '../../packages/roles/nginx/src/monitoring/redirect-loop.ts'
import { problem as nginxProblem } from '../../packages/roles/nginx/src/problem-types/index.ts'
import {
  costlyHashProblem,
  idleShadowProblem,
  notAnsweringProblem,
  notListeningProblem,
  outdatedProblem,
  proxyProblems,
  type RouteStatus,
  routeProblem
} from '../../packages/roles/nginx/src/problems.ts'
import { instanceAt } from '../../packages/roles/nginx/src/routes/instance.ts'
import { route } from '../../packages/roles/nginx/test/nginx.ts'
import { usageProblems } from '../../packages/roles/ssh-proxy/src/accounts/problems.ts'
import { proxyProblems as sshProblems } from '../../packages/roles/ssh-proxy/src/ssh-proxy/problems.ts'
import { RESERVED } from '../../packages/sdk/clouds/test/fake-account.ts'
import { casesOf, dryRun } from './case.ts'
import { SERVER_PORT } from './site.ts'

const INSTANCE = { ...instanceAt('127.0.0.1', SERVER_PORT, 'a'), failure: '' }
const SHOP: RouteStatus = {
  route: { ...route('shop.test', '/', 'service:shop-web'), name: 'shop.test' },
  application: 'shop',
  instances: [INSTANCE],
  untested: '',
  errors: null,
  ejected: []
}
const ODD_ROUTE = { host: 'odd.test', path: '/', to: ['service:site'], https: 'off', directives: ['expires soon'] }

const publish = (name: string, port: number): string[] => [
  `service register ${name} --port ${port} --check tcp:${port}`,
  `route add ${name}.test --to service:${name} --https off`
]

const NGINX = casesOf('nginx', [
  { raises: ['no-instance route/late'], make: publish('late', SERVER_PORT + 1) },
  { raises: ['connection-refused route/inner'], make: publish('inner', SERVER_PORT) },
  {
    raises: ['route-refused'],
    values: { OPTIONS: '--directives=' },
    ends: true,
    make: [`resource create route odd -d ${JSON.stringify(ODD_ROUTE)}`]
  },
  {
    raises: ['server-errors', 'instance-ejected', 'test-fails', 'instance-behind-nat'],
    compute: () =>
      [
        { errors: { requests: 9, errors: 9, status: 500 } },
        { ejected: [{ ...INSTANCE, status: 500 }] },
        { untested: 'a answers 500' },
        { behindNat: [INSTANCE] }
      ].flatMap(fault => routeProblem({ ...SHOP, ...fault }) ?? [])
  },
  {
    raises: ['target-refused', 'target-unconfirmed'],
    compute: () =>
      ([null, 'manifest'] as const).flatMap(behind => {
        const local = { ...route('site.test', '/', `http://127.0.0.1:${SERVER_PORT}`), name: 'site.test' }
        const guard = new TargetGuard({ addressesOf: host => [host], sent: () => ({}) })
        const closed = guard.problemOf(local, { permitted: [], networks: [], services: [], behind })
        return routeProblem({ ...SHOP, route: local, closed }) ?? []
      })
  },
  {
    raises: ['clusters-secret', 'cluster-unusable', 'requests-sent-away'],
    input: 'ssh.key',
    compute() {
      const exchange = { isSending: true, clusters: [{ url: 'https://other.test', state: 'no instance' }] }
      return clusterProblems([{ ...SHOP, exchange: exchange as never }], 'it is not set')
    }
  },
  {
    raises: ['redirect-loop'],
    values: { NETWORKS: '192.0.2.0/24' },
    compute: () => [redirectLoopProblem({ host: 'shop.test', proxy: '192.0.2.1' })]
  },
  {
    raises: ['costly-hash'],
    values: { FILE: 'good.token' },
    compute: () => [costlyHashProblem({ secret: 'nginx.staff', route: 'late.test', costly: 1, locked: 1 })]
  },
  { raises: ['not-listening'], compute: () => [notListeningProblem('another program has its port')] },
  { raises: ['not-answering'], compute: () => [notAnsweringProblem('its workers hang')] },
  {
    raises: ['balancer-errors', 'tls-fails'],
    compute: () =>
      [{ own: 9 }, { unconnected: 9 }].flatMap(
        origin =>
          routeProblem({
            ...SHOP,
            errors: { requests: 9, errors: 9, status: 500, ...origin },
            handshake: { instance: INSTANCE, name: 'shop.test', error: 'CERT_HAS_EXPIRED' }
          }) ?? []
      )
  },
  {
    raises: ['headers-too-large', 'headers-invalid'],
    compute: () =>
      [{ oversized: 9, headBytes: 32_768 }, { malformed: 9 }].flatMap(
        origin => routeProblem({ ...SHOP, errors: { requests: 9, errors: 9, status: 502, ...origin } }) ?? []
      )
  },
  {
    raises: ['workers-full'],
    values: { NODE: 'c' },
    options: dryRun('node add'),
    compute: () => [nginxProblem('workers-full', 'role/nginx', { what: 'connections', limit: 8, node: 'a', master: 2 })]
  },
  { raises: ['nginx-outdated'], compute: () => [outdatedProblem('a library is missing')] },
  {
    raises: ['shadow-idle'],
    before: ['shadow start late.test --to service:next'],
    compute: () => [idleShadowProblem('late.test', 'its target has no instance')]
  },
  {
    raises: ['https-fails', 'bucket-keys', 'auth-secret', 'false-report', 'address-removed'],
    input: 'good.token',
    values: { IP: '0.0.0.0', FILE: 'good.token' },
    options: dryRun('node remove'),
    compute: () =>
      proxyProblems({
        routes: [],
        invalid: [],
        https: 'its port is in use',
        buckets: 'they are not set',
        address: 'it is gone',
        auth: new Map([['nginx.staff', 'it is not set']]),
        exaggerating: ['c']
      })
  }
])

const HOST = casesOf('host', [
  { raises: ['check-fails service/late'], ends: true },
  { raises: ['loopback-only service/inner'] }
])

const inDays = (days: number): string => new Date(days * 86_400_000).toISOString()

const CERTIFICATES = casesOf('certificates', [
  { raises: ['expires-soon'], make: ['certificate import own-1.pem'], values: { FILE: 'own-90.pem' }, ends: true },
  { raises: ['order-failed certificate/new.test'], make: ['certificate add new.test'], values: { FILE: 'own-90.pem' } },
  {
    raises: ['expired', 'renewal-failed', 'invalid-certificate'],
    before: ['certificate import odd-90.pem'],
    compute() {
      const certificates = [-1, 25].map(days => ({
        ...NEW,
        id: 'R1',
        name: 'new.test',
        names: ['new.test'],
        version: 1,
        index: 1,
        tags: {},
        fingerprint: 'f',
        issuedAt: inDays(days - 90),
        expiresAt: inDays(days),
        failures: 1
      }))
      const invalid = [{ id: 'R1', name: 'odd.test', problem: 'it has no names' }]
      return certificateProblems({ certificates, invalid, hosts: [] }, true, 0)
    }
  }
])

const DNS = casesOf('dns', [
  {
    raises: ['records-left-out', 'update-fails'],
    compute: () =>
      serverProblems({
        zone: 'test',
        leftOut: ['a record is invalid'],
        update: { server: '127.0.0.1:53', zone: 'test', state: 'behind', problem: 'REFUSED' }
      })
  },
  { raises: ['not-answering'], compute: () => [silentNameServer('a firewall blocks its port')] }
])

const FLOATING_IP = casesOf('floating-ip', [
  {
    raises: ['no-node address/203.0.113.30'],
    make: ['address add 203.0.113.30/24 --nodes c'],
    values: { NODE: 'c' }
  },
  {
    raises: ['provider-refuses address/'],
    input: 'good.token',
    make: [`address add ${RESERVED}/32 --provider hetzner --interface lo --nodes a`]
  },
  {
    raises: ['not-ready', 'invalid-address'],
    compute() {
      const address = { name: '203.0.113.30', ip: '203.0.113.30', holder: 'c' }
      const held = { address, holderName: 'c', isHolderPresent: true, candidates: [{ id: 'c', problem: 'no nginx' }] }
      const invalid = [{ id: 'R1', name: address.name, problem: 'it has no prefix' }]
      return addressProblems({ addresses: [held as never], invalid }, () => false)
    }
  }
])

const SSH_PROXY = casesOf('ssh-proxy', [
  {
    raises: ['false-report', 'usage-unknown'],
    options: dryRun('node remove'),
    compute: () => usageProblems({ missing: ['a'], exaggerating: ['c'], megabits: 1_000 })
  },
  {
    raises: [
      'users-not-applied',
      'host-key-unusable',
      'targets-unchecked',
      'no-targets',
      'targets-partly-closed',
      'no-room',
      'not-answering'
    ],
    values: { FILE: 'ssh.key', 'HOST:PORT': '127.0.0.1:5432', NODE: 'c' },
    options: dryRun('node add'),
    compute: () =>
      sshProblems({
        node: 'a',
        isWaiting: true,
        failure: '',
        hostKey: 'it has a passphrase',
        guard: 'the kernel is too old',
        areAllFull: true,
        lacksTargets: true,
        partlyClosed: ['*:80'],
        probe: 'sshd cannot start'
      })
  },
  {
    raises: ['proxy-behind-nat'],
    values: { NODE: 'c' },
    options: dryRun('node add', 'role update'),
    compute: () =>
      sshProblems({
        node: 'a',
        isWaiting: false,
        failure: '',
        hostKey: '',
        guard: '',
        areAllFull: false,
        lacksTargets: false,
        partlyClosed: [],
        probe: '',
        hidden: { address: '127.0.0.1', port: 2_222, isOffered: true, isChosen: false }
      })
  }
])

export const TRAFFIC = [...NGINX, ...HOST, ...CERTIFICATES, ...DNS, ...FLOATING_IP, ...SSH_PROXY]
