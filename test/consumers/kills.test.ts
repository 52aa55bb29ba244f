/** Goal: each crash of an agent repeats at most one mail. Method: `kill -9` while a role with `each` sends. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { startSite, until } from '../rig/index.ts'

const MAILS = 2_000
const KILLS = 20

const site = await startSite({ t, timeout: '60s' })
const outbox = site.path('outbox')
/** The handler waits at the mail whose number is in this file, so that mail is left for each kill. */
const limit = site.path('limit')
const source = site.path('mailer.ts')
const sent = (): number[] => (existsSync(outbox) ? readFileSync(outbox, 'utf8').trim().split('\n').map(Number) : [])

writeFileSync(
  source,
  `
import { appendFileSync, readFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
async function each ({ payload }, { signal }) {
  while (payload >= Number(readFileSync(${JSON.stringify(limit)}, 'utf8'))) await pause(10, null, { signal })
  appendFileSync(${JSON.stringify(outbox)}, payload + '\\n')
}
export const role = defineRole({
  name: 'mailer', version: '1.0.0', holders: 'one', consumes: { mail: { events: { ordered: z.int() }, each } }
})`
)

t.test('twenty kills repeat at most twenty of 2,000 mails', async t => {
  const all = Array.from({ length: MAILS }, (_, at) => at)
  const share = Math.floor(MAILS / (KILLS + 1))
  writeFileSync(limit, '0')
  await site.a.run(`role enable ${source}`)
  await Promise.all(all.map(payload => site.a.client.log.append({ type: 'ordered', payload })))
  for (let kill = 1; kill <= KILLS; kill++) {
    writeFileSync(limit, String(kill * share))
    await until('more mail', () => (sent().at(-1) ?? 0) >= (kill - 0.8) * share)
    await site.a.kill()
    await site.a.start()
  }
  writeFileSync(limit, String(MAILS))
  await until('the last mail', () => sent().at(-1) === MAILS - 1)
  t.strictSame([...new Set(sent())], all)
  t.ok(sent().length <= MAILS + KILLS, `${sent().length} mails`)
})
