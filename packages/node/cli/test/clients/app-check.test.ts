/** `hivemind app check`, on a machine without an agent. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { directory } from '../directory.ts'
import { type Ran, ran } from '../running.ts'

async function check(t: Test, service: string, ...more: string[]): Promise<Ran> {
  const folder = directory(t)
  writeFileSync(join(folder, 'compose.yaml'), `name: shop\nservices:\n  web:\n    image: nginx\n${service}`)
  return await ran(['app', 'check', '-f', join(folder, 'compose.yaml'), '--data-dir', folder, ...more])
}

t.test('it lists the services, what they expose, and the notes', async t => {
  const { exit, out } = await check(t, '    ports: [8080:80]\n    attach: true')
  t.equal(exit, 0)
  t.match(out, /web +nginx +1 +- +tcp:8080 \(private networks\).*compose.yaml:6: services.web.attach.*shop is valid/s)
})

t.test('it prints each reason on a line, without control characters', async t => {
  const { exit, err } = await check(t, '    pid: host\n    "a\\nb\\e": 1')
  t.equal(exit, 2)
  t.match(
    err,
    /\n {2}\S*compose.yaml:5: services.web.pid: .*\n {2}\S*compose.yaml:6: services.web.a\\nb\\u001b: unknown/
  )
})

t.test('its JSON has the names of variables, and not their values', async t => {
  const { out } = await check(t, '    environment: [PASSWORD=hunter2]', '-o', 'json')
  t.strictSame(JSON.parse(out).item.services[0].environment, ['PASSWORD'])
  t.notMatch(out, 'hunter2')
})
