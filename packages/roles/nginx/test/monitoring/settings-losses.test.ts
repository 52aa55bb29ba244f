/** What new settings of the balancers announce. */
import t from 'tap'
import { config } from '../../src/config.ts'
import { lostBySettings } from '../../src/listeners/settings-losses.ts'
import { type Route, readRoute } from '../../src/routes/route.ts'

t.test('new settings name the ports and routes that they stop', async t => {
  const row = { id: 'R1', kind: 'route', name: 'a.test', tags: {}, parent: '', keys: [], version: 1 }
  const routes = [readRoute({ ...row, definition: { host: 'a.test', path: '/', to: ['files:/srv/a'] } }) as Route]
  const before = config.parse({ port: 80 })
  const lost = (changed: object) => [...lostBySettings(before, { ...before, ...changed }, { routes, certificates: [] })]
  t.same(lost({ httpsPort: 444, grpcPort: 81, cacheMiB: 1, directories: ['/srv'] }), [])
  t.same(lost({ port: 81 }), ['stops HTTP on port 80 of nginx'])
  t.same(lost({ directories: ['/data'] }), [
    `stops the route a.test: files of /srv/a are not served: the role's "directories" setting lists /data`
  ])
})
