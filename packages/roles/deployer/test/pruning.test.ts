/** Goal: what no release needs goes away with its secrets and images, and nothing else does. */
import t from 'tap'
import { UPLOAD_GRACE_MS } from '../src/pruning/pruner.ts'
import { HISTORY_BUDGET } from '../src/state/inventory.ts'
import { Deployer, fused, imageOf, type Services } from './deployer.ts'

const version = (number: number): Services => ({
  web: { content: `v${number}`, environment: { N: String(number) } },
  db: { environment: { PASSWORD: 'x' } }
})

const counts = (deployer: Deployer): number[] => [
  ...['hivemind-release', 'hivemind-revision', 'image'].map(kind => deployer.rows(kind).length),
  deployer.role.secrets.length
]

async function after(releases: number, deployer = new Deployer()): Promise<Deployer> {
  for (let number = 1; number <= releases; number++) await deployer.deploy(version(number))
  return deployer
}

t.test('ten releases stay, with their secrets and images', async t => {
  const deployer = await after(13)
  await deployer.prune()
  t.same(counts(deployer), [10, 11, 11, 11])
  t.notOk(deployer.names('image').includes(imageOf('v3')))
  t.match(await deployer.order('rollback', { release: 4 }), { release: 14 })
})

t.test('failed releases push out no earlier good one', async t => {
  const deployer = await after(3)
  for (let number = 4; number <= 15; number++) {
    await deployer.apply(version(number))
    deployer.end('rolled-back')
  }
  await deployer.prune()
  t.strictSame(
    (await deployer.show()).releases.slice(-4).map(({ release }) => release),
    [6, 3, 2, 1]
  )
  t.match(await deployer.order('rollback', { release: 1 }), { release: 16 })
})

t.test('the release that serves stays, however many have failed since', async t => {
  const deployer = await after(1)
  for (let number = 2; number <= 13; number++) {
    await deployer.apply(version(number))
    deployer.end('rolled-back')
  }
  await deployer.prune()
  t.match((await deployer.show()).releases.at(-1), { release: 1, state: 'serving' })
  t.match(await deployer.order('restart'), { release: 14 })
})

t.test('a removed application leaves only what a guest still has', async t => {
  const deployer = await after(3)
  deployer.put('hivemind-app', 'shop', null)
  deployer.put('vm', 'replica', { replica: { revision: 'shop.web.2' } })
  deployer.put('vm', 'plain', { image: imageOf('v3') })
  deployer.upload('app-shop.v1')
  await deployer.prune()
  t.same(deployer.names('hivemind-revision'), ['shop.web.2'])
  t.same(deployer.names('image'), [imageOf('v2'), imageOf('v3'), 'app-shop.v1'].sort())
  t.equal(deployer.role.secrets.length, 1)
})

t.test('nothing of an application is pruned while one of its resources cannot be read', async t => {
  const deployer = await after(2)
  deployer.put('hivemind-app', 'shop', { ...deployer.app(), wanted: 'later' })
  const before = counts(deployer)
  await deployer.prune(UPLOAD_GRACE_MS)
  t.same(counts(deployer), before)
  await t.rejects(deployer.apply(version(3)), /cannot be read/)
})

t.test('an uploaded image that no release uses is kept for an hour', async t => {
  const deployer = new Deployer()
  deployer.upload(imageOf('v1'))
  await deployer.prune(UPLOAD_GRACE_MS - 1)
  t.equal(deployer.rows('image').length, 1)
  await deployer.prune(1)
  t.equal(deployer.rows('image').length, 0)
})

t.test('fewer releases are kept if they would use up the secrets of the cluster', async t => {
  const deployer = new Deployer()
  const value = 'x'.repeat(60_000)
  for (const release of [1, 2, 3]) {
    await deployer.deploy(
      Object.fromEntries(
        Array.from({ length: 40 }, (_, at) => [`s${at}`, { environment: { value, number: `${release}.${at}` } }])
      )
    )
  }
  await deployer.prune()
  t.ok(120 * value.length > HISTORY_BUDGET.secretBytes)
  t.same(deployer.names('hivemind-release'), ['shop.2', 'shop.3'])
  t.equal(deployer.role.secrets.length, 80)
})

t.test('an order that is interrupted at any write leaves nothing behind after pruning', async t => {
  for (const [releases, wanted] of [
    [0, [0, 0, 0, 0]],
    [1, [1, 2, 1, 2]]
  ] as const) {
    for (let writes = 0; ; writes++) {
      const fuse = { left: Infinity }
      const deployer = await after(releases, new Deployer(fused(fuse)))
      fuse.left = writes
      if (
        await deployer.apply(version(2)).then(
          () => true,
          () => false
        )
      ) {
        t.ok(writes >= 4, 'it has died at each of its steps')
        break
      }
      fuse.left = Infinity
      await deployer.prune(UPLOAD_GRACE_MS)
      t.same(counts(deployer), wanted, `after ${writes} writes`)
    }
  }
})

t.test('the leftovers of an interrupted order neither block the next order nor enter the history', async t => {
  const fuse = { left: Infinity }
  const deployer = await after(1, new Deployer(fused(fuse)))
  fuse.left = 3
  await t.rejects(deployer.apply(version(2)))
  fuse.left = Infinity
  await deployer.deploy(version(2))
  t.same(
    (await deployer.show()).releases.map(({ release }) => release),
    [3, 1]
  )
  await deployer.prune()
  t.same(counts(deployer), [2, 3, 2, 3])
})

t.test('pruning that is interrupted at any write is finished by the next holder', async t => {
  for (let writes = 0; writes < 6; writes++) {
    const fuse = { left: Infinity }
    const deployer = await after(2, new Deployer(fused(fuse)))
    deployer.put('hivemind-app', 'shop', null)
    fuse.left = writes
    await t.rejects(deployer.prune())
    fuse.left = Infinity
    await deployer.prune(UPLOAD_GRACE_MS)
    t.same(counts(deployer), [0, 0, 0, 0], `after ${writes} writes`)
  }
})
