/** The types of problems of the whole cluster, and of what it does not know. Pure. */
import { defineProblem, hivemind, LIMITS, MORE_PROBLEMS, OLDEST_NEIGHBOUR, step } from '@hivemind/base'
import { shortageText } from '@hivemind/kernel'

export interface UnknownProblems {
  readonly node: string
  readonly role?: string
  readonly why: string
  /** A team's role has told what is wrong with it, so its output has nothing to add. */
  readonly isMistake?: boolean
}

export interface BrokenLinks {
  readonly voter: string
  readonly addresses: readonly string[]
  readonly others: readonly string[]
}

/** A service, and the nodes on which it has lost its instances. */
export interface LostService {
  readonly service: string
  readonly unreachable: readonly string[]
  readonly failing: readonly string[]
}

export const NAMES_SHOWN = 3

export const someNames = (names: readonly string[]): string =>
  `${names.toSorted().slice(0, NAMES_SHOWN).join(', ')}${names.length > NAMES_SHOWN ? ' and others' : ''}`

export const countText = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`

type Unconfirmed =
  | { readonly node: string; readonly waitsFor: string }
  | { readonly silent: readonly string[] }
  | { readonly role: string; readonly noun: string; readonly names: readonly string[] }

export type HeldNames = Readonly<Record<'roles' | 'consumers' | 'jobs', readonly string[]>>

function heldText({ roles, consumers, jobs }: HeldNames): string {
  const lists = { consumers, 'cron jobs': jobs, 'any schedules of': roles }
  const parts = Object.entries(lists).filter(([, names]) => names.length > 0)
  return parts.map(([what, names]) => `${what} ${someNames(names)}`).join('; ') || 'any new schedules and cron jobs'
}

export const CLUSTER_TYPES = {
  'more-problems': MORE_PROBLEMS,

  'work-on-hold': defineProblem({
    about: ['cluster'],
    reporter: 'voter',
    severity: {
      rule: 'critical if a consumer or cron job waits, otherwise warning',
      of: ({ consumers, jobs }) => (consumers.length + jobs.length > 0 ? 'critical' : 'warning')
    },
    afterMs: 0,
    meaning: 'Your consumers, schedules and cron jobs [wait after a restore](../how-to/backups.md#resume-your-work).',
    advice: 'Unless the original cluster still runs, run `backup resume`.',
    cause: (held: HeldNames) => `the cluster was restored, so these wait for an admin: ${heldText(held)}`,
    remedy: () => [
      step('If the original cluster still runs, as in a drill, leave them waiting.'),
      step('Otherwise resume them: ', hivemind`backup resume`)
    ]
  }),

  'problems-unknown': defineProblem({
    about: ['node', 'role'],
    reporter: 'own-node',
    severity: 'warning',
    hidesOthers: true,
    meaning:
      'A role is not reporting its problems, a node check is failing or hanging, or a report cannot be read. ' +
      'Problems may be [missing from the list](evidence.md#unknown-results).',
    advice: "Fix the role, or check `role logs` or the agent's log on the node.",
    cause: ({ node, role, why }: UnknownProblems) =>
      role === undefined
        ? `not all problems of ${node} are known: ${why}`
        : `role ${role} does not report its problems: ${why}`,
    remedy: ({ node, role, isMistake }) =>
      role === undefined
        ? [step(`Read the agent's log on ${node}, and run this on that node: `, hivemind`doctor`)]
        : isMistake
          ? [step("Fix the role's code, and run: ", hivemind`role update ${role}`)]
          : [step('See ', hivemind`role logs ${role} --on ${node}`)]
  }),

  unconfirmed: defineProblem({
    about: ['node', 'role', 'cluster'],
    reporter: 'voter',
    severity: 'warning',
    hidesOthers: true,
    meaning:
      '[Evidence is missing](evidence.md#missing-evidence): an agent is still starting, no holder has the current ' +
      'resources, or nodes have not reported.',
    advice: 'Wait if an agent has just started. Otherwise fix the role or node shown.',
    cause: (what: Unconfirmed) => {
      if ('node' in what) return `the agent of ${what.node} is still starting up: ${what.waitsFor}`
      if ('silent' in what) return `no report has arrived about the roles on ${someNames(what.silent)}`
      return (
        `no node with role ${what.role} has confirmed the current version of ` +
        `${countText(what.names.length, what.noun)}: ${someNames(what.names)}`
      )
    },
    remedy: what => {
      if ('role' in what) return [step('Repair the role on one of its nodes: ', hivemind`role show ${what.role}`)]
      if ('silent' in what) {
        const [first = 'NODE'] = what.silent
        return [step('Check their agents, and their connection to the voters: ', hivemind`member why ${first}`)]
      }
      return [
        step('This normally resolves itself within seconds.'),
        step('If it lasts, see ', hivemind`node show ${what.node}`)
      ]
    }
  }),

  'link-broken': defineProblem({
    about: ['node'],
    reporter: 'voter',
    severity: 'warning',
    afterMs: 4_500,
    meaning:
      'A voter and another node are both running, but [have no ' +
      'connection](../internals/membership.md#broken-links).',
    advice: 'Repair the network between them. If a voter is behind NAT, make another node a voter instead.',
    cause: ({ voter, others }: BrokenLinks) =>
      `voter ${voter} has no connection to ${someNames(others)}: when the leader is at one end of a broken link, ` +
      'the other end cannot write',
    remedy: ({ voter, addresses, others }) => [
      step(
        `Make sure that ${someNames(others)} can reach ${voter} at ${addresses[0] ?? 'its address'}: check the ` +
          'firewalls and routes in both directions.'
      ),
      step(`If ${voter} is behind NAT, replace it as a voter: `, hivemind`cp replace ${voter} NEW`)
    ]
  }),

  'service-down': defineProblem({
    about: ['service'],
    reporter: 'voter',
    severity: 'critical',
    meaning:
      'Every instance of a [registered service](../how-to/dns.md#when-a-service-is-down) fails its check, ' +
      'or is on an unreachable node.',
    advice: 'Start an instance. If the service is no longer needed, deregister it, or drain or remove its dead node.',
    cause: ({ service, unreachable, failing }: LostService) => {
      const failures = failing.length === 0 ? [] : [`its check fails on ${someNames(failing)}`]
      if (unreachable.length === 0) return `service ${service} has no working instance: ${failures.join()}`
      const silence = `${someNames(unreachable)} cannot be reached, though the service may still run there`
      return `no instance of service ${service} is known to work: ${[...failures, silence].join(', and ')}`
    },
    remedy: ({ unreachable: [node] }) =>
      node === undefined
        ? [step('Start an instance. To see why the checks are failing: ', hivemind`service list --on all`)]
        : [
            step(`Start ${node} again, or register the service on another node.`),
            step('If the service is no longer needed there: ', hivemind`node drain ${node}`)
          ]
  }),

  'events-refused': defineProblem({
    about: ['cluster'],
    reporter: 'voter',
    severity: 'critical',
    afterMs: 0,
    meaning:
      'No majority of the voters has enough disk space, so the log [reserves the remaining space for ' +
      'admins](../how-to/disk-space.md#the-voters-are-nearly-full).',
    advice: 'Free some space on the listed voters, or enlarge their disks.',
    cause: ({ voters }: { voters: readonly string[] }) =>
      `${shortageText(voters)}, so the cluster refuses events, and keeps the remaining space for admins`,
    remedy: ({ voters }) => [
      step(
        `Free space on the data directory's disk on ${someNames(voters)}, or enlarge the disk, until 128 MiB are ` +
          'free.'
      ),
      step(
        'If a producer has filled the log, stop it first. To identify it, look at the actors in: ',
        hivemind`log tail -o ndjson`
      )
    ]
  }),

  'cluster-size': defineProblem({
    about: ['cluster'],
    reporter: 'voter',
    severity: 'warning',
    afterMs: 0,
    meaning: 'The cluster has more members than hivemind is tested with.',
    advice: 'Remove members that are gone, or split the cluster.',
    cause: ({ size }: { size: number }) =>
      `the cluster has ${size} members, and is tested with up to ${LIMITS.membersSupported}`,
    remedy: () => [
      step('Remove members that are permanently gone (', hivemind`node remove NODE`, '), or split the cluster.'),
      step(
        `The cluster works until a voter reaches ${LIMITS.connectionsMax} connections (up to ` +
          `${LIMITS.connectionsPerMember} per member). Monitor the voters' memory and CPU usage`
      )
    ]
  }),

  'node-too-old': defineProblem({
    about: ['node'],
    reporter: 'voter',
    severity: 'critical',
    // After all nodes were upgraded at once, the log has their old versions until each has reported or failed.
    afterMs: 60_000,
    meaning: `A node runs a release before ${OLDEST_NEIGHBOUR}, or one that cannot read all of the log.`,
    advice: 'Upgrade the node, or remove it.',
    cause: ({ node, version, needed }: { node: string; version: string; needed?: string }) =>
      needed === undefined
        ? `${node} runs ${version}, but only ${OLDEST_NEIGHBOUR} or later works beside this release`
        : `${node} runs ${version}, but the log needs ${needed} or later`,
    remedy: ({ node, needed }) => [
      step(
        needed === undefined
          ? `In a cluster without pools, stop all nodes and install this release on each. Or upgrade ${node} to ` +
              `${OLDEST_NEIGHBOUR} first, and then to this release.`
          : `Install ${needed} or later on ${node}.`
      ),
      step('If you no longer need the node, remove it: ', hivemind`node remove ${node}`)
    ]
  }),

  'many-join-tokens': defineProblem({
    about: ['cluster'],
    reporter: 'voter',
    severity: 'warning',
    afterMs: 0,
    meaning: 'The cluster is near its join token limit. At the limit, pools cannot add machines.',
    advice: 'Remove spent tokens with `epoch bump`.',
    cause: ({ size }: { size: number }) =>
      `the cluster has ${size} join tokens, and can create no more than ${LIMITS.tokensMax}`,
    remedy: () => [step('Remove used, revoked and expired tokens: ', hivemind`epoch bump`)]
  }),

  'rotation-unfinished': defineProblem({
    about: ['secrets'],
    reporter: 'voter',
    severity: 'warning',
    adminOnly: true,
    meaning: 'Some secrets still need an older key.',
    advice: 'Run `secret rotate`.',
    cause: ({ old, size }: { old: number; size: number }) =>
      `a rotation is unfinished: ${old} of ${size} secrets still need an older key, and so do backups`,
    remedy: () => [
      step('Run ', hivemind`secret rotate`, '.'),
      step('If a key is lost (', hivemind`secret list`, '),'),
      step('first enter it (', hivemind`secret unlock`, '), or set those secrets again')
    ]
  }),

  'role-reveals-secret': defineProblem({
    about: ['role'],
    reporter: 'voter',
    severity: 'warning',
    impact: 'aside',
    afterMs: 0,
    meaning: 'A setting, process or cron job of a role has a value that looks like a secret. Every viewer can read it.',
    advice: 'Change that secret, store the new one with `secret set`, and remove the old one.',
    cause: ({ role, places }: { role: string; places: readonly string[] }) =>
      `every viewer can read what looks like a secret of role ${role}: ${someNames(places)}`,
    remedy: ({ role }) => [
      step('Change that secret where it was issued, because the log keeps the old value.'),
      step('Store the new one for the role to read (', hivemind`secret set NAME --roles ${role}`, '),'),
      step('and remove the old one from the role')
    ]
  }),

  'recovery-key-unseen': defineProblem({
    about: ['secrets'],
    reporter: 'voter',
    severity: 'warning',
    adminOnly: true,
    afterMs: 0,
    meaning: 'The secrets are encrypted with a key that you may never have seen.',
    advice: 'Run `secret rotate`, and save the recovery key.',
    cause: () =>
      'the secrets are not encrypted with the key that hivemind init showed, so you may have no recovery key for ' +
      'your backups',
    remedy: () => [
      step('Run ', hivemind`secret rotate`, ', keep the recovery key that it shows, and save a new backup')
    ]
  })
}
