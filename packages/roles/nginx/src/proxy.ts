/**
 * The reconciler of the role: brings the nginx of this node in line with the view, and reports on it.
 *
 * Changed instances are sent to nginx at once, through its control socket. Changed routes need a new configuration and
 * a reload. An instance is first a candidate (`candidatesOf`), and gets traffic when it has passed its tests
 * (`poolsOf`).
 */
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { isStream, publishFacts, ROUTE, ROUTE_KEY_PREFIX, ROUTES } from '@hivemind/contracts'
import type { Metric, Problem } from '@hivemind/role'
import { isOutOfSpace } from '@hivemind/system'
import { clusterMetrics, clusterProblems } from './clusters/monitoring.ts'
import { OtherClusters } from './clusters/other-clusters.ts'
import { addressOf, portOf } from './config.ts'
import { CachePurge, purgePatterns } from './control/cache-purge.ts'
import { askGeneration } from './control/client.ts'
import { ConfigLoader } from './control/config-loader.ts'
import { InstanceSender, keepUnknown, readSavedInstances } from './control/instance-sender.ts'
import { AdmittedElsewhere } from './control/shared-limits.ts'
import { NO_ACTIVITY, readCounts } from './control/statistics.ts'
import { FILES } from './files.ts'
import { InstanceTests } from './instances/instance-tests.ts'
import { KeptInstances, preferListed } from './instances/kept-instances.ts'
import { OwnInstances } from './instances/own-instances.ts'
import { readinessObstacle } from './instances/readiness.ts'
import { ServerAddresses } from './instances/server-addresses.ts'
import { TargetGuard, unconfirmedService } from './instances/target-guard.ts'
import { Listeners } from './listeners/listeners.ts'
import { portFacts } from './listeners/port-conflicts.ts'
import { singleAddress } from './listeners/ports.ts'
import { isTakenByOthers } from './listeners/sockets.ts'
import { proxyMetrics } from './metrics.ts'
import { GroupReporter } from './monitoring/group-reporter.ts'
import { type Balancing, instanceStates } from './monitoring/group-reports.ts'
import { redirectLoopProblems } from './monitoring/redirect-loop.ts'
import { RouteHistory } from './monitoring/route-history.ts'
import { RouteMonitor } from './monitoring/route-monitor.ts'
import { WaitReporter } from './monitoring/wait-reporter.ts'
import { installedVersion, testConfig } from './nginx/config-test.ts'
import { renderConfig, type Settings } from './nginx/config-text.ts'
import { prepareDirectory, removeOldLua } from './nginx/directory.ts'
import { startProgram } from './nginx/exits.ts'
import { routesWithBodies } from './nginx/location.ts'
import { ROUTE_FORMAT } from './previous.ts'
import {
  costlyHashProblem,
  notAnsweringProblem,
  notListeningProblem,
  offerProblems,
  outdatedProblem,
  type ProxyStatus,
  proxyProblems,
  withCauses
} from './problems.ts'
import { Handshakes } from './program/handshakes.ts'
import { ProgramWatch } from './program/program-watch.ts'
import { Upkeep } from './program/upkeep.ts'
import { instancesOf, targetPool, withGroups } from './routes/groups.ts'
import type { Instance, Pools } from './routes/instance.ts'
import { uniqueKeyOf } from './routes/match.ts'
import { definitionText, type Route, readRoute } from './routes/route.ts'
import { BucketKeySender } from './secrets/bucket-keys.ts'
import { Https } from './secrets/https.ts'
import { findCostlyHashes, writeUserFiles } from './secrets/user-files.ts'
import { BALANCER_TAG } from './selection/offers.ts'
import { hasLegacyManifest } from './stored.ts'
import type { InvalidRoute, ProxyContext, View } from './view.ts'

/** The name of nginx among the `processes` of the role. */
export const PROGRAM = 'nginx'
/** How long a reload waits for the names of new servers to resolve. After that, their routes load without addresses. */
const LOOKUP_MS = 2_000
/** How often instances are sent while nginx loads a configuration, which takes seconds with thousands of routes. */
const SEND_MS = 50
/** A role may report on only a limited number of resources, so at most this many routes are marked as left out. */
const OBSERVED_MAX = 50
/** The keys that one reconcile claims, so that thousands of writes do not delay changes of instances. */
const CLAIMS_MAX = 20

/** What a node does with a TCP route. */
export interface TcpRoutes {
  readonly refusal: (route: Route) => string | null
  readonly instancesOf: (route: Route) => readonly Instance[]
}

export class WebProxy {
  readonly #instances = new InstanceSender()
  readonly #bucketKeys = new BucketKeySender()
  readonly #servers = new ServerAddresses(readSavedInstances())
  readonly #loader = new ConfigLoader(() => this.#watch.isCrashing)
  readonly #listeners = new Listeners()
  readonly #kept = new KeptInstances()
  readonly #waits = new WaitReporter()
  readonly #https = new Https()
  readonly #handshakes = new Handshakes()
  /** Whether instances may get traffic, and how long they take. */
  readonly tests = new InstanceTests()
  readonly own = new OwnInstances()
  readonly purges = new CachePurge(async context => await this.send(context))
  readonly admitted = new AdmittedElsewhere()
  readonly clusters = new OtherClusters()
  readonly guard = new TargetGuard({
    addressesOf: host => this.#servers.addressesOf(host),
    sent: () => this.#instances.sent
  })
  readonly history = new RouteHistory()
  readonly #monitor = new RouteMonitor()
  #bucketProblem = ''
  #authProblems: ReadonlyMap<string, string> = new Map()
  #hashProblems: readonly Problem[] = []
  readonly #groups = new GroupReporter()
  /** The versions of routes with groups in the configuration that nginx has. */
  #loaded: View['grouped'] = []
  readonly #upkeep = new Upkeep()
  readonly #watch = new ProgramWatch()
  /** The settings of the configuration that nginx has; null until this process has loaded one. */
  #settings: Settings | null = null
  #hasStarted = false
  #nginxVersion = ''
  /** Whether a full disk keeps nginx from getting the present routes, passwords or certificates. */
  #lacksSpace = false

  async reconcile(view: View, context: ProxyContext): Promise<void> {
    this.#instances.node = context.self.name
    try {
      await this.#watch.noteObstacle(this.#reconcile(view, context))
    } catch (error) {
      if (isOutOfSpace(error)) {
        this.#lacksSpace = true
        this.#report(context)
        await this.#offer(context)
      }
      throw error
    }
  }

  async #reconcile(view: View, context: ProxyContext): Promise<void> {
    const { config, self } = context
    const program = context.process(PROGRAM)
    this.own.update(view)
    this.#nginxVersion ||= installedVersion()
    const settings = prepareDirectory(config, self.name, this.#nginxVersion)
    if (!this.#hasStarted) await this.#upkeep.resume(program)
    if (await this.#upkeep.repair(program, settings, context)) this.#forgetSent()
    if (!this.#hasStarted && existsSync(FILES.config))
      await startProgram(program).catch(error => {
        context.log('warn', `nginx does not start with its last configuration: ${(error as Error).message}`)
      })
    this.#hasStarted = true
    // The next steps need workers that answer, so a repaired package must not wait for them.
    if (this.#watch.isCrashing) {
      await this.#upkeep.awaitUpdate(program, context)
      await this.#renew(context, settings)
    }
    if ((await askGeneration()) === null) this.#forgetSent()
    await this.send(context)
    this.#test(context)
    this.#authProblems = await writeUserFiles(context)
    this.#hashProblems = findCostlyHashes(view).map(costlyHashProblem)
    const lookups = this.#servers.refresh(view, false).then(async () => await this.send(context))
    const timer = setInterval(() => void this.send(context).catch(() => {}), SEND_MS)
    try {
      await Promise.race([lookups, delay(LOOKUP_MS, undefined, { ref: false })])
      await this.#load(view, context, settings)
      await this.#renew(context, settings)
    } finally {
      clearInterval(timer)
    }
    this.#lacksSpace = false
    await this.send(context)
    await this.#offer(context)
    this.#bucketProblem = await this.#bucketKeys.send(context, (await program.status()).pid)
    await this.clusters.readSecret(view.routes, context)
    this.#report(context)
    await this.history.begin()
    await this.guard.update(view, context)
    await claimKeys(context)
  }

  /** Why clients are better off at another balancer; empty if this one serves on all its ports. */
  get #outage(): string {
    return (
      this.#watch.failure || this.#https.outage || (this.#lacksSpace ? 'its disk is too full to apply a change' : '')
    )
  }

  /** A balancer with an outage or behind NAT becomes a standby, so it stays in DNS only if no other is better. */
  async #offer({ config, self, serve, view }: ProxyContext): Promise<void> {
    const address = singleAddress(addressOf(config, self.name))
    await serve(config.service, {
      port: portOf(config),
      process: PROGRAM,
      tags: [BALANCER_TAG],
      yields: true,
      standby: this.#outage !== '' || view.isBehindNat,
      ...(address === null ? {} : { address })
    })
  }

  /** A new nginx begins with saved data, and may have missed an update meanwhile, so everything is sent again. */
  #forgetSent(): void {
    this.#instances.forget()
    this.#https.forget()
  }

  async #renew(context: ProxyContext, settings: Settings): Promise<void> {
    if (this.#loader.isPending && !this.#watch.isCrashing) return
    if (!(await this.#upkeep.renew(context.process(PROGRAM), settings, context))) return
    this.#forgetSent()
    if (!this.#upkeep.isCurrent) return
    this.#nginxVersion = installedVersion()
    this.#watch.forgetCrashes()
  }

  /** Look after the processes of nginx, and renew the evidence that it answers on its ports. */
  async checkProgram(context: ProxyContext): Promise<void> {
    const before = this.#outage
    await this.#watch.check(
      context.process(PROGRAM),
      this.#settings,
      context.view.floating,
      async status => await this.#upkeep.check(status, context)
    )
    // Only a reconcile finds out which program has taken the port while nginx was restarting.
    if (this.#watch.failure !== '' && this.#listeners.failure === '' && isTakenByOthers(portOf(context.config)))
      context.again(Date.now())
    if (this.#outage === before || this.#settings === null) return
    this.#report(context)
    await this.#offer(context)
  }

  /** Renew the evidence for certificates. During an outage every handshake would only repeat it. */
  async checkCertificates(): Promise<void> {
    if (this.#settings?.tls?.listen.length && this.#outage === '')
      await this.#handshakes.check(this.#https.expected, this.#settings)
    else this.#handshakes.forget()
  }

  async #load(view: View, context: ProxyContext, prepared: Settings): Promise<void> {
    const pools = this.#servedPools(view)
    const { settings, https, inTheWay } = await this.#listeners.plan(view, context, route =>
      this.#streamInstances(route, pools, view)
    )
    const tls = await this.#https.prepare(context, https)
    const routes = [...view.routes, ...view.closed]
    const complete = { ...prepared, ...settings, tls, withBodies: routesWithBodies(view) }
    const waitMs = await this.#loader.load(routes, complete, context.process(PROGRAM), context, inTheWay)
    if (waitMs !== null) return context.again(Date.now() + waitMs)
    this.#instances.loaded(withGroups(this.poolsOf(view), view.routes))
    this.#loaded = view.grouped
    this.#settings = complete
    this.#https.loaded(view)
    removeOldLua(prepared)
    const retestMs = this.#loader.retestMs()
    if (retestMs !== null) context.again(Date.now() + retestMs)
  }

  /** Whether nginx does not serve the last reconciled view yet. */
  get isPending(): boolean {
    return this.#loader.isPending || this.tests.isPending || this.#instances.isPending
  }

  /** Follow what changes instances without changing the view: probes, time limits, tests and names of servers. */
  async checkInstances(context: ProxyContext): Promise<void> {
    if (!this.#hasStarted) return
    this.#instances.save()
    // A reconcile that has failed is repeated only after a pause, for which changed instances must not wait.
    if (this.#lacksSpace) await this.send(context)
    if (this.own.isWaiting) {
      this.own.update(context.view)
      await this.send(context)
    }
    if (!this.#kept.isEmpty) {
      await this.#kept.probe()
      await this.send(context)
    }
    const { view } = context
    if (view.routes.some(isStream) && this.#listeners.isOutdated(view, this.tcpRoutes(view).instancesOf))
      context.again(Date.now())
  }

  /** @returns why clients should not be sent to this balancer yet; empty if they can be */
  async readiness(context: ProxyContext): Promise<string> {
    await context.refresh()
    if (!this.#hasStarted) return 'nginx is starting'
    await this.send(context)
    if (!this.#instances.isConfirmed) return 'nginx has not received its instances yet'
    const { view } = context
    return await readinessObstacle(
      this.#servedRoutes(view).filter(route => !isStream(route)),
      view,
      this.poolsOf(view)
    )
  }

  /** Look up the names of servers again. */
  async refreshServers(context: ProxyContext): Promise<void> {
    await this.#servers.refresh(context.view, true)
    if (this.#hasStarted) await this.send(context)
  }

  /** Routes that are left out, and why. */
  invalidRoutes({ routes, invalid }: View): readonly InvalidRoute[] {
    return [
      ...invalid,
      ...routes.flatMap(route => {
        const reason = this.#refusal(route)
        return reason === null ? [] : [{ id: route.id, name: route.name, ...definitionText({ ...route }), reason }]
      })
    ]
  }

  /** The status from which `problems.ts` derives the problems. */
  status(view: View): ProxyStatus {
    const pools = this.#servedPools(view)
    const candidates = this.candidatesOf(view)
    const poolsFor = (route: Route): Pools =>
      isStream(route) ? { [targetPool(route)]: this.#tcpInstances(route, pools, view) } : pools
    return {
      routes: this.#servedRoutes(view)
        .map(route => this.#monitor.statusOf(route, poolsFor(route), this.tests.problemOf(route, candidates)))
        .map(one => ({
          ...one,
          ...view.applications[one.route.id],
          local: view.ownServices,
          machinePools: view.machinePools,
          behindNat: this.tests.unreachedBehindNat(one.route, candidates),
          lookup: this.#servers.failureOf(one.route),
          isRelieved: view.isRelieved,
          exchange: this.clusters.exchangeOf(one.route),
          closed: this.guard.problemOf(one.route, view.targetRule) ?? unconfirmedService(one.route, view)
        })),
      invalid: this.invalidRoutes(view),
      https: this.#https.problem,
      buckets: this.#bucketProblem,
      auth: this.#authProblems,
      exaggerating: this.admitted.exaggerating,
      address: this.#listeners.problem
    }
  }

  async problems({ view, config, self }: ProxyContext): Promise<readonly Problem[]> {
    // Questions to an nginx that hangs would take longer than the agent waits for this answer.
    await this.#watch.measure(
      this.#watch.failure === ''
        ? await this.#monitor.update(this.#servedRoutes(view), this.#servedPools(view))
        : NO_ACTIVITY
    )
    const status = this.status(view)
    const place = { node: self.name, owner: this.#settings?.user ?? null, isRelieved: view.isRelieved }
    return [
      ...withCauses(view.routes.length === 0 ? [] : this.#watch.problems(place), [
        ...proxyProblems(status),
        ...(await this.#programProblems(view)),
        ...this.#handshakes.problems
      ]),
      ...this.#hashProblems,
      ...(this.#watch.failure === '' ? await redirectLoopProblems(config.trustedProxies) : []),
      ...offerProblems(view.refusedOffers, hasLegacyManifest(view.targetRule)),
      ...clusterProblems(status.routes, this.clusters.problem)
    ]
  }

  async #programProblems({ routes, isRelieved }: View): Promise<readonly Problem[]> {
    const outdated = this.#upkeep.problem === '' ? [] : [outdatedProblem(this.#upkeep.problem)]
    if (routes.length === 0) return outdated
    const { failure, problem: removedAddress } = this.#listeners
    if (failure !== '' && (await askGeneration()) === null) return [notListeningProblem(failure, isRelieved)]
    if (this.#watch.failure === '' || removedAddress !== '') return outdated
    return [notAnsweringProblem(this.#watch.failure, isRelieved)]
  }

  async metrics({ view }: ProxyContext): Promise<readonly Metric[]> {
    const pools = this.#servedPools(view)
    const instances = new Map(this.#servedRoutes(view).map(route => [route.name, instancesOf(route, pools).length]))
    const counts = await readCounts()
    return [...clusterMetrics(this.clusters.exchanges, counts), ...proxyMetrics(instances, counts)]
  }

  #servedRoutes({ routes }: View): readonly Route[] {
    return routes.filter(route => this.#refusal(route) === null)
  }

  #refusal(route: Route): string | null {
    return this.#loader.refusal(route) ?? this.#listeners.refusal(route)
  }

  tcpRoutes(view: View): TcpRoutes {
    const pools = this.#servedPools(view)
    return { refusal: route => this.#refusal(route), instancesOf: route => this.#tcpInstances(route, pools, view) }
  }

  #tcpInstances(route: Route, pools: Pools, view: View): readonly Instance[] {
    return this.#listeners.usable(route, this.#streamInstances(route, pools, view))
  }

  /** The instances of a TCP or UDP route need no test, except for those behind NAT. */
  #streamInstances(route: Route, pools: Pools, view: View): readonly Instance[] {
    const pool = targetPool(route)
    const listed = (view.services[pool] ?? []).filter(
      ({ id, nat }) => nat === undefined || pools[pool]?.some(served => served.id === id)
    )
    return preferListed(route, pools, { services: this.own.redirect({ [pool]: listed }) })
  }

  /** The instances that get traffic, including those that nginx keeps for nodes which have not reported yet. */
  #servedPools(view: View): Pools {
    return keepUnknown(this.poolsOf(view), this.#instances.sent, view.unknownNodes)
  }

  /** @returns why nginx refuses a route, or null */
  async testRoute(route: Route, { config, self }: ProxyContext): Promise<string | null> {
    const { text } = renderConfig([route], prepareDirectory(config, self.name, this.#nginxVersion))
    return await testConfig(text, `test-${randomUUID()}.conf`)
  }

  /** All instances, also those that have not passed their tests. */
  candidatesOf(view: View): Pools {
    const servers = this.#servers.pools(view, endpoint => this.guard.refusal(endpoint, view.targetRule) === null)
    return { ...this.own.redirect(this.#kept.pools(view, this.#instances.sent)), ...servers }
  }

  /** The instances that get traffic. */
  poolsOf(view: View): Pools {
    return this.tests.admit(view.routes, this.candidatesOf(view), this.#instances.sent)
  }

  /** Report response times to the role `fleet`. The same timer repeats the tests that are due. */
  async reportWaits(context: ProxyContext): Promise<void> {
    this.#test(context)
    await this.#waits.report(context, this.poolsOf(context.view), this.tests)
  }

  /** Report to the deployer which version of each route with groups is in effect, and what its instances do. */
  async reportGroups(context: ProxyContext): Promise<void> {
    const loaded = this.#loaded
    const { view } = context
    if (loaded.length === 0) return this.#groups.withdraw(context)
    const { sent, isConfirmed } = this.#instances
    if (this.#groups.maySkip([view, this.#settings, sent, isConfirmed, this.tests.finished])) return
    this.#test(context)
    await this.send(context)
    if (!this.#instances.isConfirmed) return this.#groups.withdraw(context)
    const passed = this.#servedPools(view)
    const balancing: Balancing = {
      passed,
      tests: this.tests,
      serving: route => (isStream(route) ? this.#tcpInstances(route, passed, view) : instancesOf(route, passed)),
      isUsable: (route, instance) => !isStream(route) || this.#listeners.usable(route, [instance]).length > 0
    }
    const routes = new Map(view.routes.map(route => [route.id, route]))
    const refusals = new Map(this.invalidRoutes(view).map(({ id, reason }) => [id, reason]))
    await this.#groups.report(
      context,
      loaded.map(({ id, version }) => {
        const route = routes.get(id) ?? null
        const instances = route === null ? [] : instanceStates(route, view, balancing)
        return { id, version, route, refusal: refusals.get(id) ?? '', instances }
      })
    )
  }

  /** Send instances and purges, if any have changed. */
  async send(context: ProxyContext): Promise<void> {
    const { view } = context
    await this.#instances.send(this.poolsOf(view), view.unknownNodes, purgePatterns(view.routes), view.routes)
  }

  #test(context: ProxyContext): void {
    const { routes, unknownNodes } = context.view
    this.tests.run(routes, this.candidatesOf(context.view), unknownNodes.length === 0, () => {
      void this.send(context).catch(error => context.log('warn', (error as Error).message))
    })
  }

  #report({ view, config, report, publish, observe }: ProxyContext): void {
    const invalid = this.invalidRoutes(view)
    const served = view.routes.length + view.invalid.length - invalid.length
    publishFacts({ publish }, ROUTES, {
      routes: { served, invalid: invalid.length, format: ROUTE_FORMAT },
      certificates: this.#https.facts,
      ports: portFacts(config),
      ...(this.#outage !== '' && { outage: this.#outage.slice(0, 200) })
    })
    observe(
      Object.fromEntries(
        invalid
          .slice(0, OBSERVED_MAX)
          .map(({ id, reason }) => [id, { state: 'left out', reason: reason.slice(0, 120) }])
      )
    )
    const leftOut = invalid.length === 0 ? '' : `, ${invalid.length} left out: hivemind route list`
    const problems = [this.#bucketProblem, this.#https.problem].filter(text => text !== '').map(text => `; ${text}`)
    report(`${served} routes${leftOut}${problems.join('')}`)
  }
}

/**
 * Give routes that were created as plain resources the unique key of their host and path. Each claim changes the view,
 * so the next reconcile continues with the rest.
 */
async function claimKeys({ view, resources, log }: ProxyContext): Promise<void> {
  await Promise.all(
    view.unclaimed.slice(0, CLAIMS_MAX).map(async id => {
      await resources
        .change({ id }, row => {
          const route = row.kind === ROUTE.name ? readRoute(row) : ''
          if (typeof route === 'string') return null
          return { keys: [...row.keys.filter(key => !key.startsWith(ROUTE_KEY_PREFIX)), uniqueKeyOf(route)] }
        })
        .catch(error => log('warn', `the key of route ${id} cannot be claimed: ${(error as Error).message}`))
    })
  )
}
