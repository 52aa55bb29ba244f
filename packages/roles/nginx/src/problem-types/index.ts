/** The types of problems that the role reports. Pure. */
import { ACCEPTABLE_HASHES, APPLICATION_USERS_PREFIX, isStream, permissionAdvice } from '@hivemind/contracts'
import { defineProblem, hivemind, problemFactory, type Step, step } from '@hivemind/role'
import { CLUSTERS_SECRET } from '../routes/clusters.ts'
import type { Instance } from '../routes/instance.ts'
import { permitFor } from '../routes/target-rule.ts'
import type { Offer } from '../selection/offers.ts'
import { HANG_ADVICE } from './connect-advice.ts'
import { criticalIf, NGINX_OUTPUT, PORT_ADVICE, PROGRAM_TYPES, type Relief } from './program.ts'
import { type LargeHeaders, raisingSteps } from './response-headers.ts'
import {
  type ClosedTarget,
  closedServiceRemedy,
  closedTargetRemedy,
  connectionCause,
  connectionRemedy,
  type FailedConnection,
  type FailedHandshake,
  noInstanceCause,
  noInstanceRemedy,
  othersText,
  type Vacancy
} from './route-explanations.ts'

/** `status` is that of the last error. */
interface Failures {
  readonly application: string | undefined
  readonly status: number
  /** The machine pool of its service, if overload can explain the failures. */
  readonly pool?: string | undefined
}

export interface Share {
  readonly extent: 'some' | 'most' | 'unanswered'
}

const BY_SHARE = {
  rule: 'critical if at least half of the requests fail, or while all fail; otherwise warning',
  of: ({ extent }: Share) => criticalIf(extent !== 'some')
}

const shareText = ({ extent }: Share): string => `${extent === 'some' ? 'more than a tenth of the' : 'most'} requests`

const LOOP_DETECTED = 508
const NO_TUNNEL_ADVICE = step(
  'The balancers that report this are behind another router, and have no tunnel to that node. Repair the tunnel, ' +
    'or run the nginx role only on the nodes that visitors reach.'
)

const logAdvice = (application: string | undefined, after: string): Step =>
  application === undefined
    ? step(`See the log of the application${after}`)
    : step('See the log of the application (', hivemind`app logs ${application}`, `)${after}`)

export const problemTypes = {
  'no-instance': defineProblem({
    about: ['route'],
    severity: {
      rule:
        'warning if the node is drained, another cluster serves the requests, or requests are held and most ' +
        'clients keep waiting; otherwise critical',
      of: ({ isRelieved, substitutes, isHeld, doMostFail }) =>
        criticalIf(!isRelieved && substitutes === '' && (!isHeld || doMostFail))
    },
    meaning: 'No instance is available to serve requests.',
    advice: 'Start the application, or repair its check.',
    cause: (vacancy: Vacancy & Relief) => noInstanceCause(vacancy),
    remedy: noInstanceRemedy
  }),

  'connection-refused': defineProblem({
    about: ['route'],
    severity: {
      rule: 'critical if all instances or most requests fail; otherwise, or on a drained node, warning',
      // The instances that can be reached may be cut off from their database by the same fault.
      of: ({ isRelieved, isAll, doMostFail }) => criticalIf(!isRelieved && (isAll || doMostFail))
    },
    meaning: 'The balancer cannot connect to an instance that passes its check, or to a server listed in a route.',
    advice:
      "If the connection is refused, make the application listen on the node's address, and open the port. " +
      'Otherwise the problem shows which resource the balancer lacks, or which part of the network to check.',
    cause: (connection: FailedConnection & Relief) => connectionCause(connection),
    remedy: connectionRemedy
  }),

  'instance-behind-nat': defineProblem({
    about: ['route'],
    severity: {
      rule: 'critical if the balancer reaches no instance of a registered service, and is not drained; otherwise warning',
      // The public balancers still reach a guest.
      of: ({ isRelieved, isAll, instance }) => criticalIf(!isRelieved && isAll && instance.nat !== 'tunnelled')
    },
    meaning: 'An instance is on a node behind NAT, where a balancer cannot reach it.',
    advice: 'Run a registered service as an application, or forward its port. For a replica, see `tunnel-fails`.',
    cause: ({ instance: { id, node }, more }: Relief & { instance: Instance; more: number; isAll: boolean }) =>
      `instance ${id} cannot be reached, because ${node} is behind NAT${othersText(more, 'fails', 'fail')}`,
    remedy: ({ instance: { node, port, nat } }) =>
      nat === 'tunnelled'
        ? [NO_TUNNEL_ADVICE]
        : [
            step('Run the service as an application, whose replicas the balancers reach through a tunnel.'),
            step(
              `Or forward port ${port} on the router of ${node}, and register the service with the router's --address.`
            )
          ]
  }),

  'server-errors': defineProblem({
    about: ['route'],
    severity: BY_SHARE,
    meaning:
      'At least three requests, and at least 10 %, are failing; a single burst that has ended does not count. ' +
      'Also reported when 90 % of clients give up: at least three after four seconds, or at least 15 after about ' +
      'one second, since a few clients abandon any slow page. Abandoned requests also count towards the critical ' +
      'threshold.',
    advice: 'Read the logs of the application and of nginx.',
    cause: ({ extent, status }: Failures & Share) =>
      extent === 'unanswered'
        ? 'its instances are not responding, and clients give up waiting'
        : `${shareText({ extent })} fail, the last one with status ${status}`,
    remedy({ extent, status, application, pool }) {
      if (pool !== undefined)
        return [
          step(`The service may be overloaded. See whether pool ${pool} is growing (`, hivemind`pool list`, ').'),
          logAdvice(application, '.')
        ]
      if (extent === 'unanswered')
        return [logAdvice(application, '.'), step('If it is overloaded, add instances.'), HANG_ADVICE]
      if (status !== LOOP_DETECTED)
        return [logAdvice(application, ','), step('and that of nginx: ', hivemind`role logs nginx`)]
      return [
        step('The route loops back to a balancer that already handled the request. Set its target to the application.')
      ]
    }
  }),

  'balancer-errors': defineProblem({
    about: ['route'],
    severity: BY_SHARE,
    meaning: 'Requests fail at the `server-errors` threshold, but most failures come from nginx itself.',
    advice: 'Fix any problem reported for the nginx role. Otherwise read `role logs nginx`.',
    cause: (share: Share) =>
      `nginx itself fails ${shareText(share)} with status 500, without a response from an instance`,
    remedy: () => [step('The application is not at fault.'), NGINX_OUTPUT]
  }),

  'tls-fails': defineProblem({
    about: ['route'],
    severity: BY_SHARE,
    meaning: 'Requests fail because the TLS handshake with an instance or server fails.',
    advice:
      'Give the server a valid certificate for the name that the route expects, from a CA that the balancers trust.',
    cause: ({ instance, name, error, extent }: FailedHandshake & Share) =>
      `TLS to ${instance.id}${name === null ? '' : ` as ${name}`} fails, and so do ${shareText({ extent })}: ${error}`,
    remedy: ({ instance, name }) => [
      step(
        name === null
          ? 'Enable TLS 1.2 or 1.3 on that port, or correct the route.'
          : `Enable TLS on that port, with a valid certificate for ${name} from a CA that the balancers trust.`
      ),
      step('To see what it offers: ', [
        'openssl',
        's_client',
        '-brief',
        '-connect',
        instance.id,
        ...(name === null ? [] : ['-servername', name])
      ])
    ]
  }),

  'headers-too-large': defineProblem({
    about: ['route'],
    severity: BY_SHARE,
    meaning:
      'Requests fail because the response headers exceed [the limit of the route](routes.md#limits-of-http-routes).',
    advice: 'Send smaller headers, or raise `proxy_buffer_size` with the command that the problem prints.',
    cause: ({ limitBytes, extent }: LargeHeaders & Share) =>
      "the response headers are too large for the route's " +
      `limit of ${Math.round(limitBytes / 1_024)} KiB, so ${shareText({ extent })} fail with status 502`,
    remedy: large => [
      ...raisingSteps(large),
      step(
        'A long response with an invalid header looks the same. If the errors continue, see ',
        hivemind`role logs nginx`
      )
    ]
  }),

  'headers-invalid': defineProblem({
    about: ['route'],
    severity: BY_SHARE,
    meaning: 'Requests fail because the response headers are invalid, or truncated.',
    advice: "Correct the header shown in `role logs nginx`. If none is shown, read the application's log.",
    cause: (share: Pick<Failures, 'application'> & Share) =>
      `the response headers are invalid or truncated, so ${shareText(share)} fail with status 502`,
    remedy: ({ application }) => [
      step('Correct the header that nginx reports (', hivemind`role logs nginx`, ').'),
      logAdvice(application, ' if the connection was closed early.')
    ]
  }),

  'instance-ejected': defineProblem({
    about: ['route'],
    severity: 'warning',
    meaning: 'An instance fails far more often than the others.',
    advice: 'Read its log.',
    cause: ({ id, node, status, more }: Failures & { id: string; node: string; more: number }) =>
      `instance ${id} on ${node} is ejected: it fails far more often than the others, last with status ` +
      `${status}${othersText(more, 'is ejected', 'are ejected')}`,
    remedy: ({ application, node }) => [
      logAdvice(application, ` on ${node}. The instance receives requests again once it passes a probe.`)
    ]
  }),

  'test-fails': defineProblem({
    about: ['route'],
    severity: 'warning',
    meaning: "An instance fails the route's test.",
    advice: 'Read `route show`.',
    cause: ({ why }: { name: string; why: string }) => why,
    remedy: ({ name }) => [step('See ', hivemind`route show ${name}`)]
  }),

  'route-refused': defineProblem({
    about: ['route'],
    severity: 'critical',
    followsSettings: true,
    meaning: 'The route is invalid, or its port is unavailable.',
    advice: 'Correct or remove it.',
    cause: ({ reason }: { name: string; match: string; reason: string }) => `the route is left out: ${reason}`,
    remedy: ({ name, match }) =>
      isStream({ host: match })
        ? [step('Fix the cause, or remove the route and add one on another port: ', hivemind`route remove ${name}`)]
        : [step('Remove it, or correct it: ', hivemind`route change ${name} OPTIONS`)]
  }),

  'target-refused': defineProblem({
    about: ['route', 'service'],
    adminOnly: true,
    severity: { rule: 'critical for a route, otherwise warning', of: closed => criticalIf('route' in closed) },
    meaning: 'A target is at a closed address, such as loopback.',
    advice: 'An admin must set the target again, or add it to `tcpPermitted`.',
    cause: (closed: ClosedTarget | { offer: Offer; isUpgrading: boolean }) =>
      'route' in closed
        ? `${closed.target} is closed, since ${closed.why}`
        : `the instance on ${closed.offer.node} gets no requests${closed.isUpgrading ? ' after upgrade finish' : ''}, ` +
          `since ${closed.offer.refusal}`,
    remedy: closed =>
      'route' in closed
        ? closedTargetRemedy(closed)
        : [step(`Register it at an address of its node. Otherwise ${permissionAdvice(permitFor(closed.offer))}.`)]
  }),

  'target-unconfirmed': defineProblem({
    about: ['route'],
    severity: 'info',
    adminOnly: true,
    meaning:
      'A route points to a closed address or to a service of an admin-only application, and no admin has confirmed ' +
      'it.',
    advice: 'An admin must set the target again, or add its address to `tcpPermitted`.',
    cause: ({ target, why }: ClosedTarget | Pick<ClosedTarget, 'route' | 'target' | 'why'>) =>
      `no admin has confirmed ${target}, and ${why}`,
    remedy: closed => ('permit' in closed ? closedTargetRemedy(closed) : closedServiceRemedy(closed))
  }),

  'cluster-unusable': defineProblem({
    about: ['route'],
    severity: 'warning',
    meaning: "Another cluster cannot accept the route's requests.",
    advice: 'See the problems of that cluster.',
    cause: (clusters: ReadonlyArray<{ url: string; failure: string }>) =>
      clusters
        .map(({ url, failure }) => `${url} cannot take its requests: ${failure || 'it has no instance'}`)
        .join('; '),
    remedy: () => [
      step('See the problems of that cluster: ', hivemind`status --all-contexts`, '.'),
      step(`That cluster needs the same route with --clusters, and the same secret ${CLUSTERS_SECRET}.`)
    ]
  }),

  'requests-sent-away': defineProblem({
    about: ['route'],
    severity: 'info',
    meaning: 'Other clusters answer some requests.',
    advice: 'Add instances if this persists.',
    cause: () => 'its instances are overloaded or cannot be reached, so other clusters answer some of its requests',
    remedy: () => [step('Add instances if this persists. For the numbers: ', hivemind`route stats --on all`)]
  }),

  ...PROGRAM_TYPES,

  'https-fails': defineProblem({
    about: ['role'],
    severity: 'critical',
    meaning: 'nginx cannot serve HTTPS.',
    advice: 'Free the port or change `httpsPort`, if the problem mentions the port. Otherwise check the certificates.',
    cause: (why: string) => why,
    remedy: why =>
      why.includes('cannot listen')
        ? PORT_ADVICE
        : [step('See the certificates: ', hivemind`certificate list`, '.'), NGINX_OUTPUT]
  }),

  'handshake-fails': defineProblem({
    about: ['certificate'],
    severity: 'critical',
    meaning: 'A balancer does not present the certificate in a TLS handshake.',
    advice: 'Check the nginx output. Replace any certificate that nginx rejects, for example because of a weak key.',
    cause: ({ host, why }: { host: string; why: string }) => `a TLS handshake for ${host} fails: ${why}`,
    remedy: () => [
      step('Replace the certificate if nginx rejects it, for example because of a weak key.'),
      NGINX_OUTPUT
    ]
  }),

  'certificate-rejected': defineProblem({
    about: ['certificate'],
    severity: 'warning',
    impact: 'aside',
    meaning: 'An imported certificate has no chain or an expired one, or is not meant for servers.',
    advice: 'Import it together with its CA chain.',
    cause: ({ name, why }: { name: string; why: string }) => `clients may reject the certificate ${name}: ${why}`,
    remedy: () => [
      step(
        'Import a server certificate together with its CA chain, as in fullchain.pem: ',
        hivemind`certificate import FILE`
      )
    ]
  }),

  'address-removed': defineProblem({
    about: ['role'],
    severity: 'critical',
    meaning: 'The `address` setting refers to a floating address that was removed.',
    advice: 'Add the address again, or set a different one.',
    cause: (why: string) => why,
    remedy: () => [
      step('Add the address again, or set a different one: ', hivemind`role update nginx --set address=IP`)
    ]
  }),

  // Any client can claim to be a proxy, so this is no more than a warning, and its command names no address.
  'redirect-loop': defineProblem({
    about: ['role'],
    severity: 'warning',
    meaning: 'Visitors behind a CDN or another proxy are stuck in an HTTPS redirect loop.',
    advice: 'If the proxy is yours, add its networks to `trustedProxies`.',
    cause: ({ host, proxy }: { host: string; proxy: string }) =>
      `visitors of ${host} are stuck in a redirect loop: ${proxy} reports that they already use HTTPS, but it is ` +
      'not among the trusted proxies',
    remedy: () => [
      step(
        'If that address belongs to your CDN or proxy, list the networks of all your proxies: ',
        hivemind`role update nginx --set trustedProxies=NETWORKS`
      )
    ]
  }),

  'bucket-keys': defineProblem({
    about: ['role'],
    severity: 'critical',
    meaning: 'The keys for private buckets cannot be used.',
    advice: 'Set the [secret `bucket-keys`](routes.md#private-buckets).',
    cause: (why: string) => why,
    remedy: () => [step('Correct the keys: ', hivemind`secret set bucket-keys --add-roles nginx`)]
  }),

  'auth-secret': defineProblem({
    about: ['secret'],
    severity: 'critical',
    meaning: 'The users of a route with `--auth` cannot be read.',
    advice: 'Set that secret.',
    cause: ({ why }: { name: string; why: string }) => why,
    remedy: ({ name }) => [
      name.startsWith(APPLICATION_USERS_PREFIX)
        ? step(
            'Apply the Compose file with these users again, or set other users: ',
            hivemind`route change ROUTE --auth SECRET`
          )
        : step('Set the users: ', hivemind`secret set ${name} --roles nginx --file FILE`)
    ]
  }),

  'costly-hash': defineProblem({
    about: ['route'],
    severity: {
      rule: 'critical if a user cannot log in; otherwise warning',
      of: ({ locked }) => criticalIf(locked > 0)
    },
    meaning: "Some of a route's users have password hashes so expensive that logins are slow or always fail.",
    advice: 'Replace them with [cheaper hashes](../how-to/route-access.md#the-cost-of-password-hashes).',
    cause({ costly, locked }: { secret: string; costly: number; locked: number }) {
      const effects = [
        ...(locked > 0 ? [`${locked} cannot log in`] : []),
        ...(costly > 0 ? [`${costly} can log in only slowly`] : [])
      ]
      return `its users' password hashes are too expensive, so ${effects.join(' and ')}; expected ${ACCEPTABLE_HASHES}`
    },
    remedy: ({ secret }) => [
      secret.startsWith(APPLICATION_USERS_PREFIX)
        ? step('Make new hashes with "htpasswd -nB NAME", and apply the Compose file again: ', hivemind`apply`)
        : step(
            'Make new hashes with "htpasswd -nB NAME", and set them: ',
            hivemind`secret set ${secret} --roles nginx --file FILE`
          )
    ]
  }),

  'clusters-secret': defineProblem({
    about: ['secret'],
    severity: 'warning',
    meaning: 'The secret that clusters share cannot be read.',
    advice: 'Set the secret to the same value in all clusters.',
    cause: (why: string) => why,
    remedy: () => [
      step('Set the secret to the same value in all clusters: ', hivemind`secret set ${CLUSTERS_SECRET} --roles nginx`)
    ]
  }),

  'false-report': defineProblem({
    about: ['node'],
    severity: 'warning',
    adminOnly: true,
    meaning: 'A balancer reports more requests than any rate limit allows.',
    advice: 'Examine the node; it may be compromised.',
    cause: (node: string) => `node ${node} reports more requests from a client than any rate limit allows`,
    remedy: node => [step('It may be compromised. Examine it, or remove it: ', hivemind`node remove ${node}`)]
  }),

  'shadow-idle': defineProblem({
    about: ['shadow'],
    severity: 'info',
    meaning: 'A shadow sends no copies.',
    advice: 'Remove the cause, or stop the shadow.',
    cause: ({ why }: { name: string; why: string }) => `no copies are sent: ${why}`,
    remedy: ({ name }) => [step('Fix the cause, or stop the shadow: ', hivemind`shadow stop ${name}`)]
  })
}

export const problem = problemFactory(problemTypes)
