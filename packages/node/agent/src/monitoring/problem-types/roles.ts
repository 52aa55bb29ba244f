/** The types of problems that agents find with roles. Pure. */
import { defineProblem, hivemind, type Step, step } from '@hivemind/base'
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import { SCHEDULE_FAILED } from '@hivemind/role/protocol'
import { countText, someNames } from './cluster.ts'

export interface RecentUpdate {
  readonly from: string
  readonly to: string
}

export interface RoleFault {
  readonly role: string
  readonly node: string
  readonly fault: 'refused' | 'exits' | 'hangs' | 'fails' | 'late'
  readonly why: string
  readonly missingPackages: readonly string[]
  readonly update: RecentUpdate | null
}

const FAULTS = {
  refused: 'cannot start',
  exits: 'keeps exiting',
  hangs: 'hangs',
  fails: 'fails',
  late: 'does not become ready'
} as const

const faultText = ({ role, fault, why, update }: RoleFault): string =>
  `role ${role} ${FAULTS[fault]}${why === '' ? '' : `: ${why}`}` +
  (update === null ? '' : ` (after its update from ${update.from} to ${update.to})`)

function faultSteps({ role, node, fault, missingPackages, update }: RoleFault): readonly Step[] {
  const logs = hivemind`role logs ${role} --on ${node}`
  const end = update === null ? '' : '.'
  const install = missingPackages.length === 0 ? [] : [step(`Install ${missingPackages.join(' ')} on ${node}.`)]
  const repair =
    fault === 'hangs'
      ? [
          step('Find out what it is waiting for (', logs, ').'),
          step('Then: ', hivemind`role restart ${role} --on ${node}`, end)
        ]
      : [...install, step('See ', hivemind`role doctor ${role}`), step('and ', logs, end)]
  if (update === null) return repair
  return [...repair, step('If the update is the cause, roll back: ', hivemind`role update ${role} --rollback`)]
}

export interface Unserved {
  readonly role: string
  /** Otherwise no node has its tags. */
  readonly isDisabled: boolean
  /** What the role does for the resources, such as `serves`. */
  readonly verb: string
  readonly count: number
  readonly noun: string
  /** The name of the command that lists the resources. */
  readonly list: string
  /** Their names, if they are secrets, which can be removed without the role. */
  readonly secrets?: readonly string[]
}

export const enablingStep = (role: string, end = ''): Step =>
  step(
    'Enable it, with its previous nodes and settings: ',
    hivemind`role enable ${SHIPPED_ROLES.some(({ name }) => name === role) ? role : 'SOURCE'}`,
    end
  )

export const servingStep = ({ role, isDisabled }: Unserved, end = ''): Step =>
  isDisabled ? enablingStep(role, end) : step('Give it to a node: ', hivemind`node add NODE --role ${role}`, end)

const unservedText = ({ role, isDisabled, verb, count, noun }: Unserved): string =>
  `${isDisabled ? `role ${role} is disabled` : `no node has the tags of role ${role}`}, ` +
  `so nobody ${verb} ${countText(count, noun)}`

/** The commands that list and remove the resources need the role too. */
const removalSteps = ({ noun, list, secrets }: Unserved): readonly Step[] =>
  secrets?.map((name, at) => step(at > 0 ? 'and ' : 'To do without it: ', hivemind`secret remove ${name}`)) ?? [
    step(
      `If you do not need the role, remove the ${noun}s (`,
      ['hivemind', ...list.split(' ')],
      ') before you disable it'
    )
  ]

const unservedSteps = (unserved: Unserved): readonly Step[] => [servingStep(unserved, '.'), ...removalSteps(unserved)]

export interface EventsOff {
  readonly role: string
  readonly isDisabled: boolean
  readonly type: string
  readonly setting: string
  readonly example: string
  readonly consumers: readonly string[]
}

export const ROLE_TYPES = {
  unserved: defineProblem({
    about: ['role'],
    reporter: 'voter',
    severity: 'critical',
    impact: 'outage',
    hidesOthers: true,
    meaning: 'Resources such as routes do not work, because their role is disabled or no node has its tags.',
    advice: 'Enable the role, or remove the resources that need it.',
    cause: unservedText,
    remedy: unservedSteps
  }),

  unattended: defineProblem({
    about: ['role'],
    reporter: 'voter',
    severity: 'warning',
    impact: 'aside',
    hidesOthers: true,
    meaning:
      'Resources such as certificates are not maintained, because their role is disabled or no node has its tags.',
    advice: 'Enable the role, or remove the resources that need it.',
    cause: unservedText,
    remedy: unservedSteps
  }),

  'events-off': defineProblem({
    about: ['role'],
    reporter: 'voter',
    severity: 'warning',
    impact: 'aside',
    meaning: 'A role consumes events that are turned off, such as [usage events](../how-to/ssh-proxy.md#usage-events).',
    advice: 'Turn them on, or disable the consumer.',
    cause: ({ role, isDisabled, type, setting, consumers }: EventsOff) =>
      `${isDisabled ? `role ${role} is disabled` : `the setting ${setting} of role ${role} is off`}, ` +
      `so no ${type} events reach ${someNames(consumers)}`,
    remedy: ({ role, isDisabled, setting, example }) => [
      step(
        'Turn them on: ',
        isDisabled
          ? hivemind`role enable ${role} --set ${`${setting}=${example}`}`
          : hivemind`role update ${role} --set ${`${setting}=${example}`}`
      )
    ]
  }),

  'no-holder': defineProblem({
    about: ['role'],
    reporter: 'voter',
    severity: 'critical',
    impact: 'outage',
    hidesOthers: true,
    meaning: "None of the role's nodes can hold it.",
    advice: 'Bring one of them back, or assign other nodes with `role update --on`.',
    cause: ({ role, obstacles, others }: { role: string; obstacles: readonly string[]; others: number }) =>
      `no node holds role ${role}: ${obstacles.join(', ') || 'the nodes that were chosen for it are gone'}` +
      (others > 0 ? `, and ${others} more cannot take it` : ''),
    remedy: ({ role, obstacles }) => [
      step(
        `${obstacles.length === 0 ? 'Give' : 'Bring one of these nodes back, or give'} it to another node: `,
        hivemind`node add NODE --role ${role}`
      )
    ]
  }),

  'role-failing': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    impact: 'outage',
    hidesOthers: true,
    severity: {
      rule: 'critical if it cannot run, otherwise warning',
      of: ({ fault }) => (fault === 'refused' || fault === 'exits' ? 'critical' : 'warning')
    },
    meaning:
      'The role cannot start, [makes no progress](../how-to/roles.md#a-role-that-hangs) or reports errors, or the ' +
      'role or one of its programs keeps exiting.',
    advice: 'Read `role doctor` and `role logs`. If it hangs, run `role restart`.',
    cause: faultText,
    remedy: faultSteps
  }),

  'role-not-ready': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'warning',
    impact: 'outage',
    hidesOthers: true,
    meaning: 'The role is not ready after two minutes.',
    advice: 'Read `role doctor` and `role logs`.',
    afterMs: 120_000, // Some roles start programs or fetch files before they are ready.
    cause: faultText,
    remedy: faultSteps
  }),

  'schedule-failed': SCHEDULE_FAILED,

  'role-looping': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'warning',
    afterMs: 0,
    meaning: 'The role [writes to the log in a loop](../how-to/roles.md#write-loops).',
    advice: 'Fix its code, and run `role update`.',
    cause: ({ role, loop }: { role: string; node: string; loop: string }) =>
      `role ${role} writes to the log in a loop: ${loop}`,
    remedy: ({ role, node }) => [
      step('See what it writes (', hivemind`log search --actor role:${role}@${node}`, ').'),
      step('Fix its code so that it writes only changes, and roll out the fix: ', hivemind`role update ${role} SOURCE`)
    ]
  }),

  'update-stopped': defineProblem({
    about: ['role'],
    reporter: 'voter',
    severity: 'warning',
    afterMs: 0,
    meaning: 'A rolling update has failed on a node.',
    advice: 'Repair the node and run `role update --resume`. To fix the code, use `--abort`, and update again.',
    cause: ({ role, version, node, why }: { role: string; version: string; node: string; why: string }) =>
      `the update of role ${role} to ${version} has stopped on ${node}: ${why}`,
    remedy: ({ role }) => [
      step('If the node was at fault, try the same version again: ', hivemind`role update ${role} --resume`, '.'),
      step(
        'To fix the code or the settings, roll back (',
        hivemind`role update ${role} --abort`,
        '), and then update again'
      )
    ]
  }),

  'upgrade-unfinished': defineProblem({
    about: ['cluster', 'role'],
    reporter: 'own-node',
    severity: 'info',
    meaning:
      'All nodes run the new release, but some roles cannot use its new features yet. This problem is listed once ' +
      'for the whole cluster.',
    advice: 'Run `upgrade finish`.',
    cause: ({ roles, version }: { roles: readonly string[]; version: string }) =>
      `every node runs ${version}, but these roles cannot use all of its new features yet: ` +
      `${roles.toSorted().join(', ')}`,
    remedy: () => [
      step('When you no longer need to roll back to the previous release, run: ', hivemind`upgrade finish`)
    ]
  })
}
