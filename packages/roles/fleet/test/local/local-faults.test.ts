/** The faults that the provider `local` has on request. */
import type { Order, Provider, ProviderError } from '@hivemind/clouds'
import t from 'tap'
import { withFaults } from '../../src/local/local.ts'

t.test('a size is sold out, every third call fails, and one that failed may have been carried out', async t => {
  const created: string[] = []
  const provider: Provider = {
    list: async () => [],
    delete: async () => {},
    create: async ({ machine }) => ({ id: String(created.push(machine)), machine })
  }
  const directory = t.testdir()
  const answers: unknown[] = []
  for (let call = 1; call <= 12; call++) {
    const order = { machine: String(call), size: call === 1 ? 'small' : 'large' } as Order
    answers.push(
      await withFaults(provider, directory, { soldOut: ['small'], failEvery: 3 })
        .create(order)
        .then(
          () => 'ok',
          ({ status }: ProviderError) => status ?? 'refused'
        )
    )
  }
  t.equal(answers.join(' '), 'refused ok 429 ok ok 500 ok ok 429 ok ok 500')
  t.equal(created.join(' '), '2 4 5 7 8 10 11 12')
})
