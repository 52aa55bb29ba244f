/** The types of problems that the role reports. Pure. */
import { defineProblem, hivemind, problemFactory, step } from '@hivemind/role'

export const problemTypes = {
  'package-missing': defineProblem({
    about: ['package'],
    severity: 'warning',
    meaning: 'No reachable node serves the package for new machines.',
    advice: 'Start the node that has the package, or add the package again.',
    cause: ({ isBehindNat }: { isBehindNat: boolean }) =>
      isBehindNat
        ? 'only nodes behind NAT serve the package that was added, so other nodes and new machines cannot fetch it'
        : 'no reachable node serves the package that was added, so new machines cannot install it',
    remedy: ({ isBehindNat }) =>
      isBehindNat
        ? [step('Add it again on a voter that is not behind NAT: ', hivemind`package add FILE`)]
        : [step('Start the node that has the package, or add the package again: ', hivemind`package add FILE`)]
  })
}

export const problem = problemFactory(problemTypes)
