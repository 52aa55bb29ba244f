import { EventEmitter, once } from 'node:events'
import t from 'tap'
import { MonitorProgram } from '../src/programs.ts'

t.test('a monitor passes whole lines on, and is replaced when it has printed much', async t => {
  const lines = [] as string[]
  const events = new EventEmitter()
  const monitor = new MonitorProgram(['sh', '-c', 'seq 30000; echo "pid $$"; exec sleep 600'], line => {
    if (line.startsWith('pid')) events.emit('pid', line)
    else lines.push(line)
  })
  t.teardown(() => monitor.stop())
  monitor.keep()
  const first = await once(events, 'pid')
  t.equal(lines.join(), Array.from({ length: 30_000 }, (_, at) => at + 1).join())
  monitor.renew()
  t.notSame(await once(events, 'pid'), first)
})
