/** The types of problems that the role reports. Pure. */
import { defineProblem, hivemind, problemFactory, step } from '@hivemind/role'

interface OfService { readonly name: string, readonly node: string }

export const problemTypes = {
  'check-fails': defineProblem({
    about: ['service'], severity: 'warning',
    meaning: 'A registered service fails its check.',
    advice: 'Start it, or deregister it.',
    cause: ({ name, node, why }: OfService & { why: string, needsHeader: boolean }) =>
      `service ${name} on ${node} fails its check: ${why}`,
    remedy: ({ name, needsHeader }) => needsHeader
      ? [step('Register it again with the headers that its clients send: --check-header "NAME: VALUE"')]
      : [step('Start it, or run there: ', hivemind`service deregister ${name}`)]
  }),

  'loopback-only': defineProblem({
    about: ['service'], severity: 'warning',
    meaning: 'The service listens on 127.0.0.1 only.',
    advice: "Let it listen on the node's address.",
    cause: ({ name, node, address, port }: OfService & { address: string, port: number }) =>
      `service ${name} on ${node} listens on 127.0.0.1 only, and others look for it at ${address}, port ${port}`,
    remedy: ({ address }) => [step(`Make the application listen on ${address} or on all addresses.`)]
  })
}

export const problem = problemFactory(problemTypes)
