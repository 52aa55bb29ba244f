/** A start on a full disk waits for space, and for nothing else. */
import { HivemindError } from '@hivemind/base'
import t from 'tap'
import { startWithSpace } from '../../src/storage/disk-full.ts'

const full = (): Error => Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
const never = new AbortController().signal

t.test('a start is repeated until the disk has space', async t => {
  const reported: Error[] = []
  let tries = 0
  const started = await startWithSpace(
    async () => {
      if (++tries === 1) throw new Error('the database cannot be opened', { cause: full() })
      return 'started'
    },
    error => reported.push(error),
    never
  )
  t.equal(started, 'started')
  t.equal(tries, 2)
  t.match(reported, [{ message: 'the database cannot be opened' }])
})

t.test('errors of log and database count as a full disk', async t => {
  const details = { message: 'full', hint: '', exit: 1, status: 507, changed: 'no', retry: 'yes' } as const
  const error = new HivemindError({ code: 'HIVE_DB_FULL', ...details })
  const results = [Promise.reject(error), Promise.resolve(1)]
  t.equal(
    await startWithSpace(
      () => results.shift() as Promise<number>,
      () => {},
      never
    ),
    1
  )
})

t.test('any other error ends the start', async t => {
  await t.rejects(
    startWithSpace(
      () => Promise.reject(new Error('corrupt')),
      () => t.fail(),
      never
    ),
    /corrupt/
  )
})

t.test('a stop ends the wait', async t => {
  const stop = new AbortController()
  await t.rejects(
    startWithSpace(
      () => Promise.reject(full()),
      () => stop.abort(),
      stop.signal
    ),
    { code: 'ENOSPC' }
  )
})
