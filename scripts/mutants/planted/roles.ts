/**
 * Planted bugs of the shipped roles, and of the probes that they share.
 *
 * Pure.
 */
import type { Mutant } from '../mutant.ts'

export const ROLES: readonly Mutant[] = [
  {
    id: 'role-certificates-renews-at-the-end',
    rows: ['R4'],
    file: 'timing.ts',
    bug: 'a certificate is renewed only when it expires',
    text: 'Math.round(to - (to - from) * LEFT * (1 + SPREAD * shareOf(name)))',
    becomes: 'Math.round(to - (to - from) * LEFT * SPREAD * shareOf(name) / 100)'
  },
  {
    id: 'role-certificates-retries-without-backoff',
    rows: ['R4'],
    file: 'timing.ts',
    bug: 'a failing validation is repeated every two minutes, until the CA blocks the name',
    text: 'FAILED_MS * FAILED_FACTOR ** (failures - 1)',
    becomes: 'FAILED_MS * FAILED_FACTOR ** 0'
  },
  {
    id: 'role-certificates-overwrites-an-import',
    rows: ['R2'],
    file: 'orders.ts',
    test: 'issued-orders',
    bug: 'a running order overwrites a certificate that was imported meanwhile',
    text: 'if (await isStillOrdered(certificate, context)) await store(',
    becomes: 'await store('
  },
  {
    id: 'role-deployer-prunes-images-of-guests',
    rows: ['R2'],
    file: 'pruning/garbage.ts',
    test: 'pruning',
    bug: 'an image is removed although a guest has it',
    text: ' && !guestImages.has(name)',
    becomes: ' && guestImages !== null'
  },
  {
    id: 'role-deployer-prunes-what-it-cannot-read',
    rows: ['R2'],
    file: 'pruning/garbage.ts',
    test: 'pruning',
    bug: 'the releases of an application that a later version wrote are removed',
    text: " || unreadable.has(name.split('.')[0])",
    becomes: ''
  },
  {
    id: 'role-deployer-passes-a-slow-release',
    rows: ['R3'],
    file: 'rollout/verdict.ts',
    bug: 'a slower release passes while it has too few answers for a median',
    text: 'const isGood = !isSlower && share',
    becomes: 'const isGood = share'
  },
  {
    id: 'role-deployer-space-of-serving-replicas-is-free',
    rows: ['R4'],
    file: 'releases/space/fit.ts',
    test: 'disk-space',
    bug: 'an update counts on the disks of the release that serves',
    text: 'release > app.serving',
    becomes: 'release >= app.serving'
  },
  {
    id: 'role-deployer-space-of-unplaced-replicas-is-free',
    rows: ['R4'],
    file: 'releases/space/fit.ts',
    test: 'disk-space',
    bug: 'an update counts on disks that no node has made',
    text: ' && node !== undefined',
    becomes: ' && node !== null'
  },
  {
    id: 'role-deployer-space-is-held-for-updates',
    rows: ['R4'],
    file: 'releases/space/fit.ts',
    test: 'disk-space',
    bug: 'an update holds space as if it were a new application',
    text: 'app.serving === 0 && ',
    becomes: ''
  },
  {
    id: 'role-deployer-space-is-held-after-a-failure',
    rows: ['R4'],
    file: 'releases/space/fit.ts',
    test: 'disk-space',
    bug: 'a first release that has failed still holds space',
    text: 'isUnderway(app) &&',
    becomes: '(isUnderway(app) || app.wanted > 0) &&'
  },
  {
    id: 'role-deployer-space-is-held-during-a-removal',
    rows: ['R4'],
    file: 'releases/space/fit.ts',
    test: 'disk-space',
    bug: 'a new application that is being removed still holds space',
    text: ' && app.removing !== true',
    becomes: ''
  },
  {
    id: 'role-deployer-copy-that-broke-is-untouched',
    rows: ['R3'],
    file: 'state/stops.ts',
    test: 'orders',
    bug: 'a service starts on a copy that has ended as broken',
    text: 'exitCode !== COPY_EXIT.untouched',
    becomes: '(exitCode ?? 0) < COPY_EXIT.broken'
  },
  {
    id: 'role-deployer-copy-is-mended-by-a-failed-one',
    rows: ['R3'],
    file: 'state/stops.ts',
    test: 'orders',
    bug: 'a repetition that has failed completes a broken copy',
    text: "one.state === 'succeeded' && ",
    becomes: ''
  },
  {
    id: 'role-dns-accepts-old-signatures',
    rows: ['R1'],
    file: 'tsig.ts',
    bug: 'a recorded request for a zone transfer works for ever',
    text: 'return Math.abs(now - tsig.signedAt) > tsig.fudge ? invalid',
    becomes: 'return tsig.signedAt - now > tsig.fudge ? invalid'
  },
  {
    id: 'role-dns-believes-unsigned-answers',
    rows: ['R1'],
    file: 'tsig.ts',
    bug: 'an answer without a signature confirms a dynamic update',
    text: 'if (this.#first || this.#since.length',
    becomes: 'if (this.#since.length'
  },
  {
    id: 'role-dns-rounds-client-ranges',
    rows: ['R1'],
    file: 'addresses.ts',
    bug: 'a range of clients such as /12 admits all of /8',
    text: 'mask: (0xff00 >> (prefix & 7)) & 0xff',
    becomes: 'mask: 0'
  },
  {
    id: 'role-fleet-buys-at-an-unknown-price',
    rows: ['R4'],
    file: 'spending.ts',
    bug: 'a budget allows any number of machines while their price is unknown',
    text: 'if (price === null) return 0',
    becomes: 'if (price === null) return Infinity'
  },
  {
    id: 'role-fleet-counts-a-machine-twice',
    rows: ['R4'],
    file: 'spending.ts',
    bug: 'after a crash, the cost of a deleted machine is added again',
    text: '  if (before.counted.includes(machine.name)) return null\n',
    becomes: ''
  },
  {
    id: 'role-floating-ip-ignores-the-former-lease',
    rows: ['R5'],
    file: 'decisions.ts',
    bug: 'a new holder takes the address while the former one may still have it',
    text: 'answer.atMs - answer.silentMs) + LEASE_MS + MARGIN_MS',
    becomes: 'answer.atMs - answer.silentMs) + MARGIN_MS'
  },
  {
    id: 'role-floating-ip-drops-the-last-holder',
    rows: ['R5'],
    file: 'decisions.ts',
    bug: 'a holder that is not ready gives up the address although no other node can take it',
    text: "  if (next === null) return { type: 'hold' }\n",
    becomes: ''
  },
  {
    id: 'role-floating-ip-releases-at-an-update',
    rows: ['R2', 'R5'],
    file: 'index.ts',
    test: 'release',
    bug: 'a holder gives up its address when the role is updated',
    text: "if (reason !== 'updating') await keeper.release(",
    becomes: 'if (reason) await keeper.release('
  },
  {
    id: 'role-hypervisor-counts-unreachable-copies',
    rows: ['R2'],
    file: 'hypervisor/images/retention.ts',
    bug: 'a node deletes its copy of an image although the other copies are on unreachable nodes',
    text: '({ reachable, images }) => reachable && images.includes(sha256)',
    becomes: '({ images }) => images.includes(sha256)'
  },
  {
    id: 'role-hypervisor-ignores-the-start-period',
    rows: ['R3'],
    file: 'hypervisor/drivers/container/health/rules.ts',
    bug: 'checks that fail during the start period make a container unhealthy',
    text: 'atMs >= startMs &&',
    becomes: 'startMs >= 0 &&'
  },
  {
    id: 'role-hypervisor-reuses-an-address-at-once',
    rows: ['R2'],
    file: 'placement/addresses.ts',
    bug: 'a new guest gets the address that another one has just released',
    text: '      this.#last.set(id, number)\n',
    becomes: ''
  },
  {
    id: 'role-hypervisor-copy-that-broke-is-untouched',
    rows: ['R3'],
    file: 'hypervisor/drivers/container/copy/copy.ts',
    test: 'copy-exit',
    bug: 'a copy that broke off says that it has written nothing',
    text: ': COPY_EXIT.broken',
    becomes: ': COPY_EXIT.untouched'
  },
  {
    id: 'role-hypervisor-copy-that-never-began-is-broken',
    rows: ['R3'],
    file: 'hypervisor/drivers/container/copy/copy.ts',
    test: 'copy-exit',
    bug: 'a refused copy keeps its service from starting',
    text: '? COPY_EXIT.untouched',
    becomes: '? COPY_EXIT.broken'
  },
  {
    id: 'role-nginx-matches-the-start-of-a-segment',
    rows: ['R5'],
    file: 'routes/match.ts',
    bug: 'the route of /api also gets /apiary',
    text: '(?:/(?<hive_rest>',
    becomes: '(?:/?(?<hive_rest>'
  },
  {
    id: 'role-nginx-lets-return-bypass-a-password',
    rows: ['R1'],
    file: 'routes/access.ts',
    test: 'route-options',
    bug: 'a route with a password and the directive return answers everybody',
    text: "name === 'return'))",
    becomes: "name === 'deny'))"
  },
  {
    id: 'role-nginx-believes-any-node-about-clients',
    rows: ['R1'],
    file: 'control/shared-limits.ts',
    bug: 'a node that is no balancer uses up the rate limits of clients',
    text: ' || !balancers.some(({ name }) => name === from.name)',
    becomes: ''
  },
  {
    id: 'role-notifier-ends-problems-of-lost-nodes',
    rows: ['R3'],
    file: 'notices.ts',
    bug: 'a problem is reported as ended because its node cannot be reached',
    text: '(nodes.length > 0 && nodes.every',
    becomes: '(nodes.length < 0 && nodes.every'
  },
  {
    id: 'role-notifier-heartbeat-ignores-the-quorum',
    rows: ['R3'],
    file: 'heartbeat.ts',
    test: 'notifier',
    bug: 'the heartbeat goes on after a failed quorum read',
    text: '() => false',
    becomes: '() => true'
  },
  {
    id: 'role-notifier-heartbeat-forgets-a-failed-setup',
    rows: ['R3'],
    file: 'heartbeat.ts',
    test: 'notifier',
    bug: 'the problem of a heartbeat that cannot be set up ends by itself',
    text: ' || this.#ping === undefined',
    becomes: ''
  },
  {
    id: 'role-notifier-heartbeat-retries-late',
    rows: ['R3'],
    file: 'heartbeat.ts',
    test: 'notifier',
    bug: 'one lost heartbeat makes the monitor raise its alarm',
    text: 'nowMs + RETRY_MS',
    becomes: 'nowMs + RETRY_MS + PERIOD_MS'
  },
  {
    id: 'role-notifier-heartbeat-needs-a-channel',
    rows: ['R3'],
    file: 'holder.ts',
    test: 'notifier',
    bug: 'a cluster without a channel for notices sends no heartbeat',
    text: 'isCutOff = used.length > 0 && ',
    becomes: 'isCutOff = '
  },
  {
    id: 'role-notifier-heartbeat-needs-all-channels',
    rows: ['R3'],
    file: 'holder.ts',
    test: 'notifier',
    bug: 'the heartbeat stops although one channel works',
    text: 'used.every(({ failure }) => nowMs',
    becomes: 'used.some(({ failure }) => nowMs'
  },
  {
    id: 'role-ssh-proxy-opens-its-own-addresses',
    rows: ['R1'],
    file: 'ssh-proxy/gate/targets.ts',
    bug: 'the target * permits the public address of the proxy itself',
    text: '...own.map(parseRange)]',
    becomes: '...own.slice(0, 0).map(parseRange)]'
  },
  {
    id: 'role-ssh-proxy-keeps-expired-users',
    rows: ['R1'],
    file: 'shared/access.ts',
    bug: 'a user whose time has ended stays admitted until some user changes',
    text: ' || now < last.from || now >= last.until) return null',
    becomes: ' || now < last.from) return null'
  },
  {
    id: 'system-kills-only-the-program-of-a-check',
    rows: ['R6'],
    file: 'probe.ts',
    bug: 'the time limit of a script check ends its program, but not its children',
    text: "sendSignal(-(child.pid ?? 0), 'SIGKILL')",
    becomes: "if (child.pid !== undefined) sendSignal(child.pid, 'SIGKILL')"
  }
]
