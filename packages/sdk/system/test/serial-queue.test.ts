/** Work in a queue runs one at a time and in order, whatever becomes of the work before it. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { KeyedQueue, SerialQueue } from '../src/serial-queue.ts'

t.test('work waits for the work before it, whose error reaches only its own caller', async t => {
  const queue = new SerialQueue()
  const first = Promise.withResolvers<void>()
  const steps: string[] = []
  const failed = t.rejects(
    queue.run(() => first.promise),
    /broken/
  )
  const second = queue.run(async () => steps.push('second'))
  const settled = queue.settled().then(() => steps.push('settled'))
  await nextTurn()
  t.strictSame(steps, [])
  first.reject(new Error('broken'))
  await Promise.all([failed, settled])
  t.equal(await second, 1)
  t.strictSame(steps, ['second', 'settled'])
})

t.test('work waits only for work with the same key, also after the first of it has ended', async t => {
  const queue = new KeyedQueue()
  const second = Promise.withResolvers<void>()
  const steps: string[] = []
  const first = queue.run('a', async () => {})
  void queue.run('a', () => second.promise)
  await first
  const third = queue.run('a', async () => steps.push('a'))
  await queue.run('b', async () => steps.push('b'))
  second.resolve()
  await third
  t.strictSame(steps, ['b', 'a'])
})
