/** The types of problems that the role reports. Pure. */
import { defineProblem, hivemind, problemFactory, step } from '@hivemind/role'
import { FLAPPING, fullName, type InstanceName } from './service.ts'

interface OfService {
  readonly service: InstanceName
  readonly node: string
}

const deregistration = ({ name, id }: InstanceName) =>
  id === undefined ? hivemind`service deregister ${name}` : hivemind`service deregister ${name} --id ${id}`

export const problemTypes = {
  'check-fails': defineProblem({
    about: ['service'],
    severity: 'warning',
    meaning: 'A registered service fails its check.',
    advice: 'Start the service, or deregister it.',
    cause: ({ service, node, why }: OfService & { why: string; needsHeader: boolean }) =>
      `service ${fullName(service)} on ${node} fails its check: ${why}`,
    remedy: ({ service, needsHeader }) =>
      needsHeader
        ? [step('Register it again with the headers that its clients send: --check-header "NAME: VALUE"')]
        : [step('Start the service, or run this on its node: ', deregistration(service))]
  }),

  'check-flaps': defineProblem({
    about: ['service'],
    severity: 'warning',
    impact: 'aside',
    meaning: `A check has gone from passing to failing ${FLAPPING.failures} times in ${FLAPPING.minutes} minutes.`,
    advice: 'Repair the service, or make its check more tolerant.',
    cause: ({ service, node }: OfService) =>
      `the check of service ${fullName(service)} on ${node} is flapping: ` +
      `it has begun to fail at least ${FLAPPING.failures} times in ${FLAPPING.minutes} minutes`,
    remedy: ({ node }) => [
      step('See why it fails: ', hivemind`role logs host --on ${node}`, '.'),
      step('If the check is too strict, register the service again with a higher --fall or --within.')
    ]
  }),

  'loopback-only': defineProblem({
    about: ['service'],
    severity: 'warning',
    meaning: 'The service listens on 127.0.0.1 only.',
    advice: "Make it listen on the node's address.",
    cause: ({ service, node, address, port }: OfService & { address: string; port: number }) =>
      `service ${fullName(service)} on ${node} listens on 127.0.0.1 only, but clients connect to ${address}, port ` +
      `${port}`,
    remedy: ({ address }) => [step(`Make the application listen on ${address} or on all addresses.`)]
  }),

  'not-published': defineProblem({
    about: ['role'],
    severity: 'warning',
    meaning: 'A node has more registered instances than it can publish before `upgrade finish`.',
    advice: 'Finish the upgrade, or deregister some.',
    cause: (node: string) =>
      `the services of ${node} exceed 32 KiB, so some may be missing in DNS and routes until the upgrade is finished`,
    remedy: () => [step('Deregister some, or upgrade all nodes and run: ', hivemind`upgrade finish`)]
  })
}

export const problem = problemFactory(problemTypes)
