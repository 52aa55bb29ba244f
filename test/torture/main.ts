/**
 * `npm run torture`: injects faults into a real cluster for a long time and checks it after each of them
 * (test/torture/README.md).
 *
 * Starts agents in a temporary directory; as root also creates file systems and network namespaces, and removes them.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { enterOwnNetwork } from '../rig/index.ts'
import { type OldRelease, oldRelease } from '../rig/old-release.ts'
import { buildPackages } from '../rig/repository.ts'
import { tortureBackups } from './applications/backups.ts'
import { tortureApplications } from './applications/run.ts'
import { tortureStandbys } from './applications/standbys.ts'
import { CALENDAR_BUGS } from './calendar/planted.ts'
import { tortureCalendar } from './calendar/run.ts'
import { tortureClusters } from './clusters/run.ts'
import { CONSUMER_FAULTS, TEAM_FAULTS } from './consumers/faults.ts'
import { CONSUMER_BUGS } from './consumers/planted.ts'
import { type ConsumerPlan, tortureConsumers } from './consumers/run.ts'
import { FAULTS } from './faults.ts'
import { fillLog } from './fill.ts'
import { INCIDENT_NAMES, tortureIncidents } from './incidents/run.ts'
import { killCycles } from './kill.ts'
import { PLANTED_BUGS, type Trial, torturePlanted, trialOf } from './mixed/planted.ts'
import { type Plan, tortureMixed } from './mixed/run.ts'
import { FAULT_NAMES, parseSteps } from './mixed/steps.ts'
import { tortureNat } from './nat/run.ts'
import { torture } from './run.ts'
import { prepareSetupTorture, tortureSetup } from './setup/run.ts'
import { AGENTS, tortureSize } from './size/run.ts'
import { SOAK_BUGS } from './soak/planted.ts'
import { churnPlan, soak, teamPlan } from './soak/run.ts'
import { tortureTasks } from './tasks.ts'
import { tortureTraffic } from './traffic.ts'
import { upgradeCluster } from './upgrade.ts'

const NAMES = [...FAULTS.keys()].join(',')
const wrapped = (names: readonly string[]): string =>
  names
    .join(', ')
    .replace(/(.{1,96})(?: |$)/g, `${' '.repeat(16)}$1\n`)
    .trimEnd()
const USAGE = `usage: npm run torture -- [--minutes N] [--faults LIST] [--cycles N] [--seed N]
       npm run torture -- [--cycles N] [--appends N] [--entries N]
       npm run torture -- --mixed [--seed N] [--minutes N] [--faults LIST] [--release COMMIT]
       npm run torture -- --mixed --steps FILE [--release COMMIT]
       npm run torture -- --mixed --planted LAWS
       npm run torture -- --calendar [--seed N | --short | --planted BUGS]
       npm run torture -- --consumers [--seed N] [--minutes N | --short] [--faults LIST]
       npm run torture -- --consumers --planted BUGS
       npm run torture -- --tasks N [--targets N] [--seed N]
       npm run torture -- --requests N [--seed N]
       npm run torture -- --clusters [--seed N]
       npm run torture -- --upgrade COMMIT
       npm run torture -- [--updates N] [--uploads N] [--rollouts N] [--jobs N] [--healing] [--reboots] [--seed N]
       npm run torture -- --setup PARTS
       npm run torture -- --incidents LIST
       npm run torture -- --backups N [--seed N]
       npm run torture -- --standbys N [--seed N]
       npm run torture -- --soak [--minutes N] [--cycles N]
       npm run torture -- --soak --replicas N
       npm run torture -- --soak --planted LEAKS
       npm run torture -- --nat [--minutes N]
       npm run torture -- --agents N [--upgrade COMMIT]
  --minutes N   run cycles of the selected faults in turn for N minutes (default 10)
  --faults LIST faults to inject: ${NAMES} (default: all; most need root)
  --cycles N    cycles of each fault. Without --minutes and --faults: kill the leader N times during appends
                (default 10); every tenth cycle kills all agents
  --seed N      seed of the first cluster of each fault; later clusters count up (default: from the clock)
  --appends N   appends in each of these kill cycles (default 1000)
  --mixed       instead: random commands and faults on a whole site, which must obey seven laws. Its --faults are
                ${FAULT_NAMES.join(',')};
                with none, it types only ordinary commands, and no notice may be sent
  --steps FILE  take these steps in place of random ones
  --release COMMIT  judge the product of that commit in place of this checkout
  --planted LAWS  plant a bug against each of these laws, which the mixed run must find; all, or some of 1 to 7
  --calendar    instead: the clocks of a whole site pass 14 months, in which a person only answers alerts.
                Its --planted takes all, 1 for an expired certificate, or 2 for the lost usage of a removed proxy
  --consumers   instead: roles apply events to PostgreSQL and run tasks for --minutes (default 15). Its --faults are
${wrapped(CONSUMER_FAULTS)},
                or team for all changes of the team.
                Its --planted takes all, 1 for an early checkpoint, 2 and 3 for ignored fences,
                4 for a missing high-water mark, 5 for a store that does not check its previous position,
                6 for a replay from the start, 7 for a type that a rollback skips, 8 for a lost row, 9 and 10 for
                renames without a successor, or 11 for a store that overlooks its table
  --short       only the first weeks of the calendar, or each fault of --consumers once
  --entries N   instead: fill three voters with N entries of 256 bytes, compact, and add a voter
  --tasks N     instead: run a queue of N tasks while the leader and targets are killed about 100 times
  --targets N   agents that run each task, three of them voters (default 20)
  --requests N  instead: N web requests through two balancers while instances and routes change
  --clusters    instead: two clusters share a route; one is overloaded, then loses its instance
  --upgrade COMMIT  instead: upgrade three voters of that release under writes, and print the longest pause
  --incidents LIST  instead: stage incidents, which status must show and why must explain; all, or some of
${wrapped(INCIDENT_NAMES)}
  --setup PARTS instead: set up and upgrade machines over ssh; all, or some of mixed,cuts,upgrade,firewalls
  --updates N   instead: update an application N times under load, then apply three bad versions
  --uploads N   instead: update a service with an uploads volume N times in each order, under load
  --rollouts N  instead: kill a process during each of N rollouts, then lose a node
  --jobs N      instead: N kills around the times of a job of every minute; 5 try all of them
  --healing     instead: replicas hang, break, lose their power, and lose their database for five minutes
  --reboots     instead: drain, reboot and take back three nodes in turn, under load
  --backups N   instead: a fault during each of N backups and restores of a database; 30 try all of them
  --standbys N  instead: a kill during each of N transfers and promotions of a database; 28 try all of them
  --soak        instead: rounds of deployments, backups and jobs under traffic; what the nodes hold must level off.
                It lasts for --minutes (default 60), with --cycles rounds (default: 24 an hour).
                Its --planted leaks are 1, in the heap, and 2, outside of it
  --replicas N  a soak in which only N replicas come and go on one node, without a pause
  --nat         instead: a site with two nodes behind NAT is quiet for --minutes (default 10), and is then drained
  --agents N    instead: ${AGENTS.min} to ${AGENTS.max} agents join, lose their leader and are partitioned.
                With --upgrade, nine tenths of them begin with that release
examples:
  npm run torture -- --cycles 50
  npm run torture -- --minutes 10 --faults power,cuts
  npm run torture -- --faults fsync --cycles 50
  npm run torture -- --entries 100000
  npm run torture -- --tasks 1000 --targets 20
  npm run torture -- --requests 200000
  npm run torture -- --upgrade 7b01a1e
  npm run torture -- --updates 20 --rollouts 30
`
const MINUTES_MAX = 1_000_000

const { values } = parseArgs({
  options: {
    cycles: { type: 'string' },
    appends: { type: 'string' },
    entries: { type: 'string' },
    minutes: { type: 'string' },
    faults: { type: 'string' },
    seed: { type: 'string' },
    mixed: { type: 'boolean' },
    calendar: { type: 'boolean' },
    consumers: { type: 'boolean' },
    short: { type: 'boolean' },
    steps: { type: 'string' },
    release: { type: 'string' },
    planted: { type: 'string' },
    tasks: { type: 'string' },
    targets: { type: 'string' },
    requests: { type: 'string' },
    clusters: { type: 'boolean' },
    upgrade: { type: 'string' },
    incidents: { type: 'string' },
    setup: { type: 'string' },
    updates: { type: 'string' },
    uploads: { type: 'string' },
    rollouts: { type: 'string' },
    jobs: { type: 'string' },
    healing: { type: 'boolean' },
    reboots: { type: 'boolean' },
    backups: { type: 'string' },
    standbys: { type: 'string' },
    soak: { type: 'boolean' },
    replicas: { type: 'string' },
    nat: { type: 'boolean' },
    agents: { type: 'string' },
    help: { type: 'boolean' }
  }
})
const say = (line: string): void => {
  process.stdout.write(`${line}\n`)
}

function whole(text: string | undefined, standard: number): number {
  const value = Number(text ?? standard)
  return Number.isSafeInteger(value) && value >= 1 ? value : misused()
}

function misused(): never {
  process.stderr.write(USAGE)
  process.exit(2)
}

const counts = [values.updates, values.uploads, values.rollouts, values.jobs]
const isForApplications = [...counts, values.healing, values.reboots].some(value => value !== undefined)
const seedOf = (): number => whole(values.seed, Date.now() % 1_000_000)

async function hurt(): Promise<number> {
  const faults = (values.faults ?? NAMES).split(',').flatMap(name => FAULTS.get(name) ?? misused())
  const cycles = values.cycles === undefined ? null : whole(values.cycles, 1)
  const minutes = whole(values.minutes, cycles === null ? 10 : MINUTES_MAX)
  return await torture({ faults, cycles, minutes, seed: seedOf(), say })
}

const incidentsIn = (list: string): readonly string[] =>
  list === 'all' ? INCIDENT_NAMES : list.split(',').map(name => (INCIDENT_NAMES.includes(name) ? name : misused()))

function bugsOfRun(): readonly Trial[] {
  if (values.soak === true) return SOAK_BUGS
  if (values.calendar === true) return CALENDAR_BUGS
  return values.consumers === true ? CONSUMER_BUGS : PLANTED_BUGS.map(trialOf)
}

function bugsIn(list: string): readonly Trial[] {
  const all = bugsOfRun()
  return list === 'all' ? all : list.split(',').map(number => all[Number(number) - 1] ?? misused())
}

function mixedPlan(): Plan {
  if (values.steps !== undefined) return { steps: parseSteps(readFileSync(values.steps, 'utf8')) }
  const names = values.faults === 'none' ? [] : (values.faults?.split(',') ?? FAULT_NAMES)
  const faults = names.map(name => FAULT_NAMES.find(known => known === name) ?? misused())
  return { seed: seedOf(), minutes: whole(values.minutes, 10), faults }
}

function consumerPlan(): ConsumerPlan {
  const names = values.faults?.split(',').flatMap(name => (name === 'team' ? TEAM_FAULTS : name)) ?? CONSUMER_FAULTS
  const faults = names.map(name => CONSUMER_FAULTS.find(known => known === name) ?? misused())
  return { seed: seedOf(), minutes: values.short === true ? 0 : whole(values.minutes, 15), faults }
}

async function broken(release?: OldRelease): Promise<number> {
  if (values.planted !== undefined) return await torturePlanted(say, bugsIn(values.planted))
  if (values.mixed === true) return (await tortureMixed(say, mixedPlan(), release?.hivemind)).length
  if (values.calendar === true) return (await tortureCalendar(say, values.short === true ? 'short' : seedOf())).length
  if (values.consumers === true) return (await tortureConsumers(say, consumerPlan())).length
  if (values.replicas !== undefined) return await soak(say, churnPlan(whole(values.replicas, 1)))
  if (values.soak === true) {
    const minutes = whole(values.minutes, 60)
    return await soak(say, teamPlan(minutes, whole(values.cycles, Math.ceil((minutes * 24) / 60))))
  }
  if (values.nat === true) return await tortureNat(say, whole(values.minutes, 10))
  if (values.agents !== undefined) {
    const size = whole(values.agents, AGENTS.min)
    return size < AGENTS.min || size > AGENTS.max ? misused() : await tortureSize(say, size, values.upgrade)
  }
  if (values.incidents !== undefined) return await tortureIncidents(say, incidentsIn(values.incidents))
  if (values.setup !== undefined) return await tortureSetup(say, values.setup)
  if (values.upgrade !== undefined) return await upgradeCluster(say, values.upgrade)
  if (values.backups !== undefined) return await tortureBackups(say, whole(values.backups, 30), seedOf())
  if (values.standbys !== undefined) return await tortureStandbys(say, whole(values.standbys, 30), seedOf())
  if (isForApplications) {
    const [updates = 0, volumeUpdates = 0, rollouts = 0, jobs = 0] = counts.map(text =>
      text === undefined ? 0 : whole(text, 1)
    )
    const { healing = false, reboots = false } = values
    return await tortureApplications(say, { updates, volumeUpdates, rollouts, jobs, healing, reboots, seed: seedOf() })
  }
  if (values.requests !== undefined)
    return await tortureTraffic(say, { requests: whole(values.requests, 200_000), seed: seedOf() })
  if (values.clusters === true) return await tortureClusters(say, seedOf())
  if (values.entries !== undefined) return await fillLog(say, whole(values.entries, 100_000))
  if (values.tasks !== undefined) {
    const tasks = whole(values.tasks, 1_000)
    const targets = whole(values.targets, 20)
    return await tortureTasks(say, { tasks, targets, seed: seedOf() })
  }
  if (values.minutes !== undefined || values.faults !== undefined) return await hurt()
  return await killCycles(say, whole(values.cycles, 10), whole(values.appends, 1_000))
}

if (values.help === true) {
  say(USAGE)
} else {
  if (values.setup !== undefined) prepareSetupTorture()
  if (values.mixed !== true && (values.steps ?? values.release) !== undefined) misused()
  if ([values.mixed, values.calendar, values.consumers].filter(Boolean).length > 1) misused()
  if (values.short === true && (values.calendar ?? values.consumers) !== true) misused()
  const hasMachines = values.mixed ?? values.calendar
  const hasBugs = hasMachines ?? values.soak ?? values.consumers
  if (hasBugs !== true && values.planted !== undefined) misused()
  if (values.replicas !== undefined && (values.soak !== true || (values.minutes ?? values.cycles))) misused()
  // Its build needs the registry, which the network of the run does not reach.
  const release = values.release === undefined ? undefined : (oldRelease(values.release) ?? misused())
  const { backups, standbys, incidents } = values
  if (isForApplications || (backups ?? standbys ?? incidents ?? hasBugs ?? values.nat) !== undefined)
    enterOwnNetwork({ hidesMounts: hasMachines === true })
  if (release === undefined) buildPackages(join(import.meta.dirname, '../..'))
  process.exitCode = (await broken(release)) === 0 ? 0 : 1
}
