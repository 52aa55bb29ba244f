/** Each restore of single files runs restic on a voter, so their number has a limit. */
import t from 'tap'
import { sendFiles } from '../src/files/request.ts'

t.test('a token has four restores at a time, and the last one is for admins', async t => {
  const request = { name: 'shop', volume: 'data', path: 'a', record: 'none' }
  const isAdmitted = async (author: string): Promise<boolean> => {
    const context = {
      caller: { author, isAdmin: author === 'person:ann@a' },
      view: { subjects: {} },
      async refresh() {}
    }
    return await sendFiles(request, {} as never, context as never)
      .next()
      .then(
        () => true,
        ({ code }) => code !== 'HIVE_BUSY'
      )
  }
  for (const round of ['at first', 'after they have failed']) {
    const counts = await Promise.all(
      ['token:ci@a', 'token:other@a', 'person:ann@a'].map(
        async author => (await Promise.all(Array.from({ length: 5 }, () => isAdmitted(author)))).filter(Boolean).length
      )
    )
    t.strictSame(counts, [4, 3, 1], round)
  }
})
