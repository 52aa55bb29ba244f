/** The types of problems that the role reports. Pure. */
import { defineProblem, hivemind, problemFactory, step } from '@hivemind/role'

export const problemTypes = {
  'not-answering': defineProblem({
    about: ['role'],
    severity: 'critical',
    meaning: 'The name server cannot start, or [does not answer](../how-to/dns.md#what-can-go-wrong) on its port.',
    advice: "Stop the program that has the port, or check the node's firewall and addresses.",
    cause: (why: string) => why,
    remedy: () => [
      step('On that node, see who has the port (', ['ss', '-lntup'], ')'),
      step('and what filters it (', ['nft', 'list', 'ruleset'], ').'),
      step('For the setting "listen": ', hivemind`role show dns`)
    ]
  }),

  'clients-refused': defineProblem({
    about: ['role'],
    severity: 'warning',
    meaning: 'A name server refuses most of its queries, because the setting `clients` does not admit their senders.',
    advice: 'Correct the setting. If you do not know the senders, block them with a firewall.',
    cause: (clients: readonly string[]) =>
      `the name server refuses most queries, because the setting "clients" admits only ${clients.join(', ')}`,
    remedy: () => [
      step(
        'Correct the setting, or admit all nodes and private addresses: ',
        hivemind`role update dns --set clients=local`,
        '.'
      ),
      step('If the queries come from strangers, keep them out with a firewall.')
    ]
  }),

  'records-left-out': defineProblem({
    about: ['zone'],
    severity: 'warning',
    meaning: 'Some records are invalid, or conflict.',
    advice: 'Correct those that `dns check` lists.',
    cause: ({ first, more }: { first: string; more: number }) => (more === 0 ? first : `${first}; and ${more} more`),
    remedy: () => [step('Correct or remove them. To list all: ', hivemind`dns check`)]
  }),

  'secondary-stale': defineProblem({
    about: ['zone'],
    severity: 'warning',
    meaning: 'For two minutes, a secondary has kept an old copy of the zone, or has no longer answered.',
    advice: 'Check that it runs, and that the name server which it copies runs too.',
    cause: (secondaries: readonly string[]) =>
      `the copy of the zone at ${secondaries.join(', ')} is out of date, or no longer answers`,
    remedy: () => [
      step('Check that the secondary runs, and that the setting "transfer" admits it.'),
      step('Let it copy from one of the name servers that run: ', hivemind`role show dns`)
    ]
  }),

  'update-fails': defineProblem({
    about: ['zone'],
    severity: 'critical',
    meaning: 'Another name server has old records, because updates fail.',
    advice: 'Check that server and its key.',
    cause: ({ server, why }: { server: string; why: string }) =>
      `${server} has old records, because updates fail: ${why}`,
    remedy: () => [
      step('Check that the server runs, and that it permits updates with the key in the setting "driver".')
    ]
  })
}

export const problem = problemFactory(problemTypes)
