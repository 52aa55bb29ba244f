/** The cases of the checks about host paths. */
import { HOME } from '../../../src/kinds.ts'
import { APPLIES, type Cases, RELEASES, SHRINKING } from './case.ts'

const WRITER = { rights: { hostPaths: [{ source: '/srv/pg', path: '/data', readOnly: false }] } }
const LOST_HOME = { app: 'shop', service: 'web', paths: ['/srv/pg'], nodes: [{ id: 'gone', name: 'b' }] }

export const HOST_PATHS: Cases = {
  crowdedHostPaths: {
    web: WRITER,
    line: /^refusal: several replicas of web would write to \/srv\/pg on one node/,
    orders: ['scale up'],
    spared: ['scale from 0', 'start']
  },
  abandonedHostPaths: {
    web: WRITER,
    disturb: deployer => deployer.put(HOME.name, 'shop.web', LOST_HOME),
    line: /^loss deletes:shop\/web:\/srv\/pg: starts web without the files in \/srv\/pg on b/,
    orders: [...RELEASES, 'apply --no-start'],
    spared: SHRINKING
  },
  hostPathsOfPools: {
    next: { ...WRITER, pool: 'web' },
    line: /^refusal: service web: its pool would delete the files in \/srv\/pg/,
    orders: APPLIES
  }
}
