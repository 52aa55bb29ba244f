/**
 * Goal: shadows judge releases of real applications rightly while eight users work at once. Method: a few of the
 * releases of the bench `shadows`, with fewer answers, behind a real nginx. Overlapping writes may rightly leave an
 * equal release without a verdict, so its requests take turns here; the bench lets them overlap.
 *
 * Roles: nginx.
 */
import t from 'tap'
import { skip as lacksNginx, route } from '../../packages/roles/nginx/test/nginx.ts'
import { ShadowRig } from '../../packages/roles/nginx/test/shadow-rig.ts'
import { sourceOf } from './release.ts'
import { RELEASES as EQUAL } from './releases/equal.ts'
import { RELEASES as FAULTY } from './releases/faulty.ts'
import { RELEASES as UNSEEN } from './releases/unseen.ts'
import { skip as lacksServers, Servers } from './servers.ts'
import { tryRelease } from './trial.ts'

const ALL = [...EQUAL, ...FAULTY, ...UNSEEN]
const CASES = ALL.filter(({ name }) => /unchanged|empty CSRF token|cookie expires/.test(name)).map(
  (release, at) => [release, route(`release-${at}`, '/', `service:release-${at}`)] as const
)

t.test('each patch applies, and gives another release', async t => {
  t.equal(new Set(ALL.map(sourceOf)).size, ALL.length)
})

t.test(
  'an unchanged release is the same, and one that lets nobody log in differs',
  {
    skip: lacksNginx || lacksServers
  },
  async t => {
    const rig = new ShadowRig()
    const servers = new Servers()
    t.teardown(async () => await Promise.all([rig.stop(), servers.stop()]))
    await servers.start()
    await rig.start(CASES.map(([, shadowed]) => shadowed))
    for (const [release, shadowed] of CASES) {
      const isEqual = EQUAL.includes(release)
      const outcome = await tryRelease(release, { rig, servers, route: shadowed, answers: 200, takesTurns: isEqual })
      const title = `${release.application}: ${release.name}`
      t.equal(outcome.report.verdict, isEqual ? 'same' : 'different', title, { ...outcome })
      t.notMatch(JSON.stringify(outcome.report), /bobsmith/)
    }
  }
)
