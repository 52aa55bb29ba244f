/** The types of problems of guests that are not as ordered, and of their kept disks. Pure. */
import { disksCommand, typedNameOf } from '@hivemind/contracts'
import { defineProblem, hivemind, type Step, step } from '@hivemind/role'
import { showCommand, titleOf } from '../../shared/advice.ts'
import { mayBeginElsewhere, type Vm } from '../../shared/vm.ts'

export interface UnmetOrder {
  readonly vm: Vm
  readonly why: string
  /** It should run, and does not. */
  readonly isDown: boolean
  /** The name of its node, if that is unreachable. */
  readonly absentNode: string | undefined
  /** How it gets to its data, if that is the obstacle. */
  readonly recovery: readonly Step[] | undefined
}

function absenceRemedy(vm: Vm, node: string): readonly Step[] {
  const steps = [step(`Bring ${node} back.`), step('For its state: ', showCommand(vm))]
  if (!mayBeginElsewhere(vm)) return steps
  return [
    ...steps,
    step(`To abandon its files instead, switch ${node} off, and run: `, hivemind`vm fence ${node} --reason off`),
    step('Then reinstall it on another node: ', hivemind`vm provision ${vm.name} --name ${vm.name}`)
  ]
}

function orderRemedy({ vm, absentNode, recovery }: UnmetOrder): readonly Step[] {
  if (recovery !== undefined) return recovery
  if (absentNode !== undefined) return absenceRemedy(vm, absentNode)
  if (vm.type === 'replica' || vm.type === 'volume') return [step('See its state: ', showCommand(vm))]
  return [
    step('See its state (', showCommand(vm), '),'),
    step('and where it fits: ', hivemind`vm place ${vm.name} --explain`)
  ]
}

function placingRemedy(order: UnmetOrder): readonly Step[] {
  const { vm, absentNode, recovery } = order
  if (vm.type !== 'replica' || absentNode !== undefined || recovery !== undefined) return orderRemedy(order)
  const tags = vm.nodeTags ? ` and tags that match ${vm.nodeTags}` : ''
  return [
    step(`It needs a hypervisor with enough room${tags} (`, hivemind`node list`, ').'),
    step(
      `Provide one, or change what the service ${vm.replica.service} asks for in the Compose file (`,
      hivemind`apply`,
      ').'
    ),
    ...orderRemedy(order)
  ]
}

export interface KeptCopy {
  readonly id: string
  readonly name: string
  readonly node: string
  readonly why: string
  readonly isRunning: boolean
  readonly isReplaced: boolean
  readonly hasLateWrites: boolean
  /** Whether all copies are only kept so that a restore can be undone. */
  readonly isLeftOver: boolean
  /** Why the disks may still be needed; empty if nothing speaks for that. */
  readonly obstacle: string
  /** The nodes with further copies. */
  readonly others: readonly string[]
}

function keptRemedy({ id, name, node, isReplaced, hasLateWrites, obstacle }: KeptCopy): readonly Step[] {
  const { noun, name: typed } = typedNameOf(name)
  const which = isReplaced ? id : typed
  const { adopt, adoptAs, discard } =
    noun === 'volume'
      ? {
          adopt: hivemind`volume adopt ${which} --node ${node}`,
          adoptAs: hivemind`volume adopt ${which} --node ${node} --as NAME`,
          discard: hivemind`volume discard ${which} --node ${node}`
        }
      : {
          adopt: hivemind`vm adopt ${which} --node ${node}`,
          adoptAs: hivemind`vm adopt ${which} --node ${node} --as NAME`,
          discard: hivemind`vm discard ${which} --node ${node} --name ${name}`
        }
  const keep = step(`Keep them while ${obstacle}, because they may be the only good copy.`)
  if (hasLateWrites) {
    return [
      step('No other copy has those writes. To save them, open the disks under another name (', adoptAs, ').'),
      obstacle === '' ? step('Only if nobody needs them: ', discard) : keep
    ]
  }
  if (obstacle !== '') return isReplaced ? [keep] : [keep, step('To use them: ', adopt)]
  return isReplaced
    ? [step('If the restored data is correct, delete them: ', discard)]
    : [step('Use them (', adopt, '),'), step('or delete them: ', discard)]
}

export const guestProblemTypes = {
  'guest-reveals-secret': defineProblem({
    about: ['vm'],
    severity: 'warning',
    meaning:
      'The environment, user data or programs of a guest contain what looks like a secret, which ' +
      '[stays in the log](../how-to/secrets.md#if-a-password-got-into-the-log).',
    advice: 'Change that secret, and keep the new one out of the definition.',
    cause: ({ fields }: { name: string; fields: readonly string[] }) =>
      `every viewer can read what looks like a secret in its ${fields.join(' and ')}, and the log cannot be erased`,
    remedy: ({ name }) => [
      step('Change that secret, and remove it from the definition: ', hivemind`vm define ${name} OPTIONS`, '.'),
      step('A container that needs a secret can run from a Compose file.')
    ]
  }),

  'no-node': defineProblem({
    about: ['vm'],
    meaning: 'No node fits, or the node with its disks has left the cluster.',
    advice: 'Free up capacity, correct the tags or the constraint, or restore the volume.',
    cause: ({ vm, why }: UnmetOrder) => `${titleOf(vm)} has no node: ${why}`,
    remedy: placingRemedy,
    severity: {
      rule: 'critical if it should run, otherwise warning',
      of: ({ isDown }) => (isDown ? 'critical' : 'warning')
    }
  }),

  'not-as-ordered': defineProblem({
    about: ['vm'],
    meaning: "A guest's node is unreachable, the guest cannot move, or an operation takes over ten minutes.",
    advice: 'Bring the node back, or remove the reported obstacle.',
    cause: (order: UnmetOrder & { state: string; node: string; isSettled: boolean; isPast: boolean }) => {
      const { vm, why, state, node, isSettled } = order
      // A volume never runs, so its wanted state says nothing.
      const found =
        vm.type === 'volume'
          ? `is on ${node}`
          : isSettled
            ? `is ${state} on ${node}`
            : `should be ${vm.wanted}, and is ${state}`
      return `${titleOf(vm)} ${found}${why && `: ${why}`}`
    },
    remedy: orderRemedy,
    severity: {
      rule: 'critical if the guest is down but should be running, info for a safely aborted move, otherwise warning',
      of: ({ isPast, isDown }) => (isPast ? 'info' : isDown ? 'critical' : 'warning')
    }
  }),

  'drain-pause': defineProblem({
    about: ['app', 'vm'],
    severity: 'info',
    afterMs: 0,
    meaning:
      'A drain has stopped a service in order to move it. This is not listed separately: errors that start during ' +
      'the move [name the drain](../how-to/monitoring.md#drained-nodes), and keep their severity.',
    advice: 'Wait until the service works on its new node.',
    cause: ({ node, title }: { vm: Vm; node: string; title: string }) =>
      `the drain of ${node} has interrupted ${title}`,
    remedy: ({ vm }) => [step('This should end when the service works on its new node: ', showCommand(vm), '.')]
  }),

  'invalid-guest': defineProblem({
    about: ['vm'],
    severity: 'warning',
    meaning: "The guest's definition cannot be read.",
    advice: 'Correct the resource.',
    cause: ({ name, why }: { name: string; why: string }) => `guest ${name} is left alone: ${why}`,
    remedy: ({ name }) => [step('Correct it: ', hivemind`resource change vm/${name} -d JSON`)]
  }),

  'kept-disks': defineProblem({
    about: ['vm'],
    impact: 'aside',
    severity: {
      rule: 'info if a restore replaced the disks while their node was up, otherwise warning',
      of: ({ isLeftOver }) => (isLeftOver ? 'info' : 'warning')
    },
    meaning:
      'A node keeps disks that the cluster log does not account for. If they were written to after being replaced, ' +
      'the problem shows when.',
    advice:
      'Run `volume adopt` or `volume discard`; for a guest, `vm adopt` or `vm discard`. While their application has ' +
      'a problem other than a lack of space, the remedy says to keep them.',
    cause: ({ name, node, isRunning, why, others }: KeptCopy) =>
      `${node} keeps disks of ${name}${isRunning ? ', which runs there' : ''}: ${why}` +
      (others.length === 0 ? '' : `; there are more on ${others.join(', ')}`),
    remedy: kept => [
      ...(kept.others.length === 0 ? [] : [step('See all of them (', disksCommand(kept.name), ').')]),
      ...keptRemedy(kept)
    ]
  }),

  'restore-lacks-space': defineProblem({
    about: ['vm'],
    severity: 'warning',
    impact: 'aside',
    meaning: 'No node has the disk space to restore the newest backup of a volume.',
    advice: '[Free](../how-to/disk-space.md#a-node-is-full) or add the reported amount of space.',
    cause: ({ subject, lack }: Record<'subject' | 'lack' | 'addition', string>) =>
      `the newest backup of ${subject} could not be restored: ${lack}`,
    remedy: ({ addition }) => [
      step(`Free or add ${addition}.`),
      step('Earlier restores may have kept disks that you no longer need: ', hivemind`volume disks`)
    ]
  }),

  'restore-waits': defineProblem({
    about: ['vm'],
    meaning: 'A restore or promotion is stuck.',
    advice: 'Remove the cause, or [cancel the restore](../how-to/restores.md#when-a-restore-is-stuck).',
    cause: ({ name, kind, why }: { name: string; kind: 'restore' | 'promotion'; why: string; isSwitching: boolean }) =>
      `the ${kind} of ${name} waits: ${why}`,
    remedy: ({ kind }) => [
      step('It resumes automatically once the cause is fixed.'),
      ...(kind === 'restore' ? [step('To cancel it, repeat its command with --cancel.')] : [])
    ],
    severity: {
      rule: 'critical during the switchover, otherwise warning',
      of: ({ isSwitching }) => (isSwitching ? 'critical' : 'warning')
    }
  })
}
