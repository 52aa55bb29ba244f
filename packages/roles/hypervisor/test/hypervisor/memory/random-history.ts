/** A seeded history of some weeks on a node of 2 GB. */
import { History } from './history.ts'
import { HOUR, MINUTE, SECOND, type Service } from './programs.ts'

export const OFFERED_MIB = 1_168
const EVENTS = 25

export function randomHistory(random: () => number): History {
  const between = (least: number, most: number): number => Math.round(least + (most - least) * random())
  const pick = <One>(...choices: readonly One[]): One => choices[Math.floor(random() * choices.length)] as One
  const history = new History(OFFERED_MIB, pick('none', 'none', 'disk', 'zram'), random)
  const { node } = history
  let count = 0

  const program = (kind: string, sizeMiB: number, warmMs: number, more: Partial<Service> = {}): Service => ({
    name: `${kind}${++count}`,
    sizeMiB,
    warmMs,
    limitMiB: random() < 0.25 ? sizeMiB + between(32, 200) : undefined,
    ...more
  })
  const web = (): Service => program('web', between(30, 150), between(1, 15) * SECOND, { jitterMiB: between(0, 10) })
  const jvm = (): Service => program('jvm', between(200, 450), between(1, 60) * SECOND)
  const database = (): Service => program('db', between(70, 400), between(1, 5) * HOUR, { hasVolume: true })
  const cache = (): Service =>
    program('cache', between(100, 300), between(10, 180) * MINUTE, {
      hasVolume: true,
      reloadMs: between(5, 60) * SECOND
    })
  const task = (): Service => program('task', between(5, 500), between(1, 30) * SECOND)
  const running = (pattern = /./): readonly Service[] =>
    node.guests
      .filter(({ endsAt, service }) => endsAt === Infinity && pattern.test(service.name))
      .map(one => one.service)

  function update(): void {
    const [old] = pick(...running().map(one => [one])) ?? []
    if (old === undefined) return
    const sizeMiB = Math.round(old.sizeMiB * pick(1, 1, 1.3))
    const limitMiB = pick(old.limitMiB, old.limitMiB, sizeMiB + between(32, 200), undefined)
    history.update({ ...old, sizeMiB, limitMiB, stopsFirst: random() < 0.3 })
  }

  const commands = [
    () => history.deploy(pick(web, jvm, database, cache)()),
    update,
    update,
    () => history.runOnce(task(), between(10, 600) * SECOND),
    () => history.runOnce(task(), between(30, 120) * SECOND, { isJob: false }),
    () => history.runOnce(task(), between(10, 120) * SECOND, { isTransient: false }),
    () => node.restartAgent(between(1, 10) * SECOND)
  ]
  const faulty = (): string => pick(...running(/^(web|jvm)/))?.name ?? ''
  const faults = [
    () => history.spike(faulty(), between(20, 300), between(5, 60) * SECOND),
    () =>
      history.leak(
        faulty(),
        {
          mibPerMinute: pick(10, 10, 30, 100, 1_000),
          rhythm: pick(undefined, [2 * MINUTE, between(70, 300) * SECOND])
        },
        () => random() < 0.02 && pick(...commands)()
      )
  ]

  for (const service of [web, database, cache, pick(web, jvm)]) history.deploy(service())
  for (let event = 0; event < EVENTS; event++) {
    history.wait(pick(20 * SECOND, 4 * MINUTE, 4 * MINUTE, 40 * MINUTE, 3 * HOUR, 7 * 24 * HOUR))
    pick(...commands, ...faults)()
  }
  history.wait(4 * MINUTE)
  return history
}
