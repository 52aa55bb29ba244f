/** The cases of the checks about host paths. */
import { KEPT_WRITES } from '@hivemind/contracts'
import { HOME } from '../../../src/kinds.ts'
import { ADMIN } from '../../deployer.ts'
import { CAPABILITIES, SITE, serveBlog } from '../states.ts'
import { APPLIES, type Cases, RELEASES, SHRINKING, TAKEOVER } from './case.ts'

const WRITER = { rights: { hostPaths: [{ source: '/srv/pg', path: '/data', readOnly: false }] } }
const SHARING = { ...WRITER, runtime: { mountOptions: { '/data': { shared: true } } } }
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
  hostPathsOfOthers: {
    next: SHARING,
    disturb: async deployer => await deployer.deploy({ db: SHARING }, ADMIN, 'blog'),
    before: ({ role }) => role.apply({ capabilities: [...CAPABILITIES, KEPT_WRITES] }),
    line: /^refusal: service web: db of blog already writes to \/srv\/pg/,
    orders: ['apply'],
    spared: SHRINKING
  },
  routesWithoutHostPaths: {
    next: { ...SITE, rights: { hostPaths: [{ source: '/srv/new', path: '/data', readOnly: false }] } },
    options: TAKEOVER,
    disturb: async deployer => await serveBlog(deployer, WRITER),
    line: /^loss skips:blog\/web:\/srv\/pg: moves the routes of blog without the files/,
    orders: ['apply']
  },
  hostPathsOfPools: {
    next: { ...WRITER, pool: 'web' },
    line: /^refusal: service web: its pool would delete the files in \/srv\/pg/,
    orders: APPLIES
  }
}
