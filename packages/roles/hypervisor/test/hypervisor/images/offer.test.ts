/** The offer of a node fits into one fact, whatever its storages are. */
import { fitsTopic } from '@hivemind/contracts'
import t from 'tap'
import { Offer } from '../../../src/hypervisor/controllers/offer.ts'
import type { HypervisorFact } from '../../../src/shared/facts.ts'

/** What a node with many images publishes while so many of its storages fail. */
function offerWith(directory: string, failing: number): { readonly node: HypervisorFact } {
  const failures = new Map(Array.from({ length: failing }, (_, at) => [`disk-${at}`, 'x'.repeat(150)]))
  const offer = new Offer({
    view: () => ({ here: new Map(), net: { members: [], isUpgraded: true } }),
    workers: () => [],
    keptFiles: () => [],
    storages: { directory, measure: () => ({ storages: {}, failures }) },
    drivers: { working: [], features: [], problems: {} },
    runc: {},
    images: { announced: (count: number) => Array(count).fill('a'.repeat(64)), receipts: [] },
    networks: { node: { tunnel: { probes: {} } }, features: [] }
  } as never)
  const published: Array<{ node: HypervisorFact }> = []
  offer.publish({ config: {}, self: {}, publish: (_topic: string, facts: never) => published.push(facts) } as never)
  return published[0]!
}

t.test('a node announces fewer images when the problems of its storages need the space', async t => {
  const directory = t.testdir({})
  t.equal(offerWith(directory, 0).node.images.length, 80)
  const facts = offerWith(directory, 20)
  t.ok(fitsTopic(facts))
  t.equal(Object.keys(facts.node.problems).length, 20)
})
