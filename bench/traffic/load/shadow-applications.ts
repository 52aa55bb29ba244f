/** The part of the bench `shadows` that tries the releases of real applications in `test/shadows/releases`. */
import { readdirSync } from 'node:fs'
import { route } from '../../../packages/roles/nginx/test/nginx.ts'
import { ShadowRig } from '../../../packages/roles/nginx/test/shadow-rig.ts'
import type { Release } from '../../../test/shadows/release.ts'
import { Servers, skip } from '../../../test/shadows/servers.ts'
import { type Outcome, tryRelease } from '../../../test/shadows/trial.ts'

const FOLDER = new URL('../../../test/shadows/releases/', import.meta.url)
const DECIDED_SHARE_MIN = 0.9

export interface Judged extends Outcome {
  /** The name of its file. */
  readonly set: string
  readonly title: string
  readonly result: 'right' | 'WRONG' | 'open'
}

async function readReleases(): Promise<ReadonlyArray<Release & Pick<Judged, 'set' | 'title'>>> {
  const sets = readdirSync(FOLDER).map(async file => {
    const { RELEASES } = (await import(new URL(file, FOLDER).href)) as { RELEASES: readonly Release[] }
    const set = file.replace(/\.ts$/, '')
    return RELEASES.map(release => ({ ...release, set, title: `${set}/${release.application}: ${release.name}` }))
  })
  return (await Promise.all(sets)).flat()
}

/** @param only - a part of the titles, such as `faulty/shop` */
export async function* judgeApplications(only: string, answers: number): AsyncGenerator<Judged> {
  if (skip !== false) throw new Error(`the bench ${skip}`)
  const cases = (await readReleases())
    .filter(({ title }) => title.includes(only))
    .map((release, at) => [release, route(`release-${at}`, '/', `service:release-${at}`)] as const)
  if (cases.length === 0) throw new Error(`no release has "${only}" in its title`)
  const rig = new ShadowRig()
  const servers = new Servers()
  try {
    await servers.start()
    await rig.start(cases.map(([, shadowed]) => shadowed))
    for (const [{ set, title, ...release }, shadowed] of cases) {
      const outcome = await tryRelease(release, { rig, servers, route: shadowed, answers })
      const { verdict } = outcome.report
      const isRight = verdict === (set === 'equal' ? 'same' : 'different')
      yield { set, title, result: isRight ? 'right' : verdict === 'too little traffic' ? 'open' : 'WRONG', ...outcome }
    }
  } finally {
    await Promise.all([rig.stop(), servers.stop()])
  }
}

const countOf = (all: readonly Judged[], result: Judged['result']): number =>
  all.filter(one => one.result === result).length

export const isWithinLimits = (all: readonly Judged[]): boolean =>
  countOf(all, 'WRONG') === 0 && countOf(all, 'right') >= DECIDED_SHARE_MIN * all.length

const countsText = (some: readonly Judged[]): string =>
  `${countOf(some, 'right')} right, ${countOf(some, 'WRONG')} wrong, ${countOf(some, 'open')} without a verdict`

export const summaryOf = (all: readonly Judged[]): string =>
  [...Map.groupBy(all, ({ set }) => set)].map(([set, some]) => `${set}: ${countsText(some)}`).join('\n')
