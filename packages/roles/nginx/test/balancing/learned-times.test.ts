/** What the balancer learns from answers, and from `--slots`, with requests through the real nginx. */
import t from 'tap'
import { FILES } from '../../src/files.ts'
import type { Instance } from '../../src/routes/instance.ts'
import { Nginx, route, skip } from '../nginx.ts'

/** Forms of one header or several (W3C Server Timing), which all say 5 ms. */
const REPORTS: Readonly<Record<string, string | readonly string[]>> = {
  plain: 'total;dur=5',
  later: 'db;dur=3, total;dur=5.0',
  quoted: 'total;desc="all";dur="5"',
  spaces: 'Total ; dur = 5',
  several: ['db;dur=3', 'total;dur=5']
}
const ANSWER_MS = 50

t.test('the balancer learns from answers', { skip }, async t => {
  const nginx = new Nginx()
  t.teardown(async () => await nginx.stop())
  const names = [...Object.keys(REPORTS), 'silent', 'other']
  await nginx.start([
    ...names.map(name => route(`${name}.test`, '/', `service:${name}`)),
    ...[1, 4].map(slots => route(`slots-${slots}.test`, '/', 'service:slots', { slots }))
  ])

  await t.test('the time that an instance reports counts, without the wait before', async t => {
    const reports = { ...REPORTS, other: 'subtotal;dur=5' }
    const instances = await Promise.all(
      names.map(
        async name =>
          await nginx.serve(name, (_, answer) => {
            const report = reports[name as keyof typeof reports]
            if (report !== undefined) answer.setHeader('Server-Timing', report)
            setTimeout(() => answer.end(name), ANSWER_MS)
          })
      )
    )
    await nginx.putInstances(Object.fromEntries(instances.map(one => [`service:${one.node}`, [one]])))
    const times = await Promise.all(
      names.map(async name => {
        await nginx.ask(`${name}.test`, '/')
        const path = `/choice?route=${name}.test-&pool=service:${name}`
        const { text } = await nginx.ask('', path, { socket: FILES.control })
        const { instances } = JSON.parse(text) as { readonly instances: ReadonlyArray<{ readonly cost: number }> }
        return [name, instances[0]?.cost ?? 0] as const
      })
    )
    for (const [name, ms] of times) {
      if (name in REPORTS) t.equal(ms, 5, name)
      else t.ok(ms >= ANSWER_MS - 1, name)
    }
  })

  await t.test('an instance gets as many requests at once as the route says', async t => {
    const held: Array<() => void> = []
    const [quick, slow] = (await Promise.all(
      [0, 150].map(
        async ms =>
          await nginx.serve(String(ms), (asked, answer) => {
            const end = (): void => void answer.end(String(ms))
            if (asked.url !== '/held') return void setTimeout(end, ms)
            held.push(end)
            if (held.length === 4) for (const end of held.splice(0)) end()
          })
      )
    )) as [Instance, Instance]
    for (const [slots, expected] of [
      [4, ['0']],
      [1, ['0', '150']]
    ] as const) {
      const ask = async (path: string): Promise<string> => (await nginx.ask(`slots-${slots}.test`, path)).text
      await nginx.putInstances({ 'service:slots': [slow] })
      await ask('/')
      await nginx.putInstances({ 'service:slots': [quick] })
      for (let at = 0; at < 20; at++) await ask('/') // Until it is expected to need a third of the time.
      await nginx.putInstances({ 'service:slots': [quick, slow] })
      const texts = await Promise.all(Array.from({ length: 4 }, async () => await ask('/held')))
      t.same(new Set(texts), new Set(expected), `${slots}`)
    }
  })
})
