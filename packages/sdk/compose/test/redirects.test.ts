/** `redirect` and `compress` under `x-hivemind`. */
import t from 'tap'
import { read, refusal, web } from './project.ts'

const project = (routes: string) => ({
  'compose.yaml': web(`x-hivemind: { port: 1, compress: true, https: "on", route: [${routes}] }`)
})
const redirect = (to: string): string => `a.test, { route: www.a.test, redirect: ${to} }`

t.test('a redirect comes after the routes of its service, and takes only https from it', async t => {
  const [service] = read(project('{ route: a.test, redirect: "https://a.test/app" }, a.test/app')).services
  t.strictSame(
    service?.spec.routes.map(one => [one.path, one.redirect, one.settings]),
    [
      ['/app', undefined, { compress: true, https: 'on' }],
      ['/', 'https://a.test/app', { https: 'on' }]
    ]
  )
})

t.test('a redirect names an address, and nothing of a node', async t => {
  for (const to of ['a.test', 'files:/etc', 'https://a.test/;gzip on', 'https://a.test/../x', 'https://a.test:99999'])
    t.match(refusal(project(redirect(`"${to}"`))), /expected an address such as/, to)
})

t.test('a redirect that cannot work is refused', async t => {
  t.match(refusal(project(redirect('"https://www.a.test/x"'))), /which redirects again/)
  t.match(refusal(project(redirect('"https://a.test", cache: 1m'))), /accepts no setting other than "https"/)
  t.match(refusal(project('{ route: b.test, redirect: "https://a.test" }')), /expected another route/)
})
