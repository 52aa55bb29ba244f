/** The types of problems that the role reports. Pure. */
import { defineProblem, hivemind, problemFactory, step } from '@hivemind/role'

export const problemTypes = {
  'not-answering': defineProblem({
    about: ['role'],
    severity: 'critical',
    meaning: 'The name server cannot start, or [does not answer](../how-to/dns.md#what-can-go-wrong) on its port.',
    advice: "Stop the program that is using the port, or check the node's firewall and addresses.",
    cause: (why: string) => why,
    remedy: () => [
      step('On that node, see what is using the port (', ['ss', '-lntup'], ')'),
      step('and what filters it (', ['nft', 'list', 'ruleset'], ').'),
      step('For the setting "listen": ', hivemind`role show dns`)
    ]
  }),

  'clients-refused': defineProblem({
    about: ['role'],
    severity: 'warning',
    meaning: 'A name server refuses most of its queries, because the senders are not in the `clients` setting.',
    advice: 'Correct the setting. If you do not know the senders, block them with a firewall.',
    cause: (clients: readonly string[]) =>
      `the name server refuses most queries, because the "clients" setting allows only ${clients.join(', ')}`,
    remedy: () => [
      step(
        'Correct the setting, or allow all nodes and private addresses: ',
        hivemind`role update dns --set clients=local`,
        '.'
      ),
      step('If the queries come from unknown clients, block them with a firewall.')
    ]
  }),

  'records-left-out': defineProblem({
    about: ['zone'],
    severity: 'warning',
    meaning: 'Some records are invalid, or conflict.',
    advice: 'Correct the records listed by `dns check`.',
    cause: ({ first, more }: { first: string; more: number }) => (more === 0 ? first : `${first}; and ${more} more`),
    remedy: () => [step('Correct or remove them. To list all: ', hivemind`dns check`)]
  }),

  'secondary-stale': defineProblem({
    about: ['zone'],
    severity: 'warning',
    meaning: 'A secondary has had an outdated copy of the zone, or has not answered, for two minutes.',
    advice: 'Check that the secondary and the name server that it copies from are both running.',
    cause: (secondaries: readonly string[]) =>
      `the copy of the zone at ${secondaries.join(', ')} is out of date, or no longer answers`,
    remedy: () => [
      step('Check that the secondary is running, and that the "transfer" setting allows it.'),
      step('Point it at a running name server: ', hivemind`role show dns`)
    ]
  }),

  'update-fails': defineProblem({
    about: ['zone'],
    severity: 'critical',
    meaning: 'An external name server has outdated records, because updates fail.',
    advice: 'Check that server and its key.',
    cause: ({ server, why }: { server: string; why: string }) =>
      `${server} has outdated records, because updates are failing: ${why}`,
    remedy: () => [
      step('Check that the server is running, and that it permits updates with the key in the "driver" setting.')
    ]
  })
}

export const problem = problemFactory(problemTypes)
