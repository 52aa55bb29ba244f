/** The agent enforces the generated tables, so they must agree with the definitions. `npm run fix` updates them. */
import t from 'tap'
import { isOpenToDeployers, PATHS, permissionOf, type RouteName } from '../src/internal.ts'
import { ROUTES } from '../src/routes/index.ts'
import type { Route } from '../src/schemas/route.ts'

t.test('the generated tables have the path and the permission of each definition', async t => {
  t.same(Object.keys(PATHS).toSorted(), Object.keys(ROUTES).toSorted())
  for (const [name, route] of Object.entries(ROUTES) as Array<[RouteName, Route]>) {
    t.strictSame(
      [PATHS[name].method, PATHS[name].path, permissionOf(name), isOpenToDeployers(name)],
      [route.method, route.path, route.permission, route.openToDeployers ?? route.permission === 'none'],
      name
    )
  }
})
