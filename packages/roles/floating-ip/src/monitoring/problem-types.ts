/** The types of problems that the role reports. Pure. */
import { defineProblem, hivemind, problemFactory, type Step, step } from '@hivemind/role'
import type { AddressView } from '../view.ts'

/** `next` names the first node that is ready for the address, if there is one. */
interface Unheld extends AddressView {
  readonly next: string | undefined
}

function whyNotReady({ address: { nodes }, candidates: [first] }: AddressView): string {
  if (first !== undefined) return `no node is ready: ${first.problem}`
  const reachable = nodes.length === 0 ? '' : ` and is reachable (${nodes.join(', ')})`
  return `no node is ready: none of them runs the role${reachable}`
}

function whyUnheld(one: Unheld): string {
  if (one.next === undefined) return whyNotReady(one)
  return one.isInherited
    ? 'this cluster was restored or recovered, and the original cluster may still use the address'
    : 'no node has claimed it yet; claiming needs a quorum'
}

const readinessRemedy = ({ address: { name }, candidates }: AddressView): readonly Step[] =>
  candidates.length === 0
    ? [step('Start one of its nodes, or add one: ', hivemind`node add NODE --role floating-ip`)]
    : [step('See why each node is not ready: ', hivemind`address show ${name}`)]

export const problemTypes = {
  'no-node': defineProblem({
    about: ['address'],
    severity: 'critical',
    meaning: 'No node holds the address.',
    advice: 'Start or add a node with the role. After a restore, run `address move`.',
    cause: (one: Unheld) => `${one.address.ip} is on no node: ${whyUnheld(one)}`,
    remedy: one =>
      one.isInherited && one.next !== undefined
        ? [step('If no other cluster uses it: ', hivemind`address move ${one.address.name} --to ${one.next}`)]
        : readinessRemedy(one)
  }),

  'not-ready': defineProblem({
    about: ['address'],
    severity: 'critical',
    meaning: 'The address stays on a node that is not ready, because no other node is ready.',
    advice: 'Read `address show`.',
    cause: (one: AddressView) => `${one.address.ip} stays on ${one.holderName}: ${whyNotReady(one)}`,
    remedy: readinessRemedy
  }),

  'provider-refuses': defineProblem({
    about: ['address'],
    severity: 'critical',
    meaning: 'The provider does not route the address to its node.',
    advice: 'Check the address at the provider, and the token.',
    cause: ({ address: { provider, ip }, holderName, why }: AddressView & { why: string }) =>
      `${provider} does not send ${ip} to ${holderName}: ${why}`,
    remedy: ({ address: { provider } }) => [
      step(
        `Check the address at ${provider}, and the token: `,
        hivemind`secret set ${provider}-token --add-roles floating-ip`
      )
    ]
  }),

  'invalid-address': defineProblem({
    about: ['address'],
    severity: 'warning',
    meaning: "The address's resource cannot be read.",
    advice: 'Remove it.',
    cause: ({ name, why }: { name: string; why: string }) => `address ${name} cannot be used: ${why}`,
    remedy: ({ name }) => [step('Remove it: ', hivemind`address remove ${name}`)]
  })
}

export const problem = problemFactory(problemTypes)
