/** How the balancer chooses: simulated requests in the Lua of nginx, with its shared memory and without waiting. */
import t from 'tap'
import { runLua } from '../lua.ts'
import { skip } from '../nginx.ts'

interface Ratios {
  readonly p50: number
  readonly p99: number
}

for (const [slots, p99Max] of [
  [1, 0.75],
  [8, 0.85]
] as const) {
  t.test(`requests wait less than by open requests, with ${slots} at once on each node`, { skip }, async t => {
    const runs = runLua(`
      local simulate, runs = require('simulation'), {}
      for seed = 1, 3 do runs[seed] = simulate(${slots}, 0.6, seed) end
      return runs`) as readonly Ratios[]
    const mean = (of: keyof Ratios): number => runs.reduce((sum, run) => sum + run[of], 0) / runs.length
    t.ok(mean('p99') <= p99Max, `p99: ${mean('p99')}`)
    t.ok(mean('p50') <= 1.1, `median: ${mean('p50')}`)
  })
}

/** Sends requests to instances, which answer in so many milliseconds. */
const PRELUDE = `
  local balancer = require('balancer')
  local function answer(route, id, ms, handling)
    local request, instance = { now = 1, route = route, tried = {} }, { id = id }
    balancer.started(request, instance)
    balancer.ended(request, instance, ms, handling)
  end
  local function cost(route, id) return (balancer.cost({ now = 1, route = route }, { id = id })) end`

t.test('an instance without answers is expected to be like the others', { skip }, async t => {
  t.same(
    runLua(`${PRELUDE}
    answer('slow', 'a', 500)
    return { cost('slow', 'new'), cost('other', 'a') }`),
    [500, 20]
  )
})

t.test('the time that an instance reports counts instead of the measured one', { skip }, async t => {
  t.same(
    runLua(`${PRELUDE}
    answer('reported', 'a', 500, 100)
    answer('too long', 'a', 500, 1e9)
    return { cost('reported', 'a'), cost('too long', 'a') }`),
    [100, 500]
  )
})

t.test('a slow request keeps others away from its instance if that handles one at a time', { skip }, async t => {
  const [one, eight] = runLua(`${PRELUDE}
    answer('slow', 'a', 500)
    answer('fast', 'a', 10)
    balancer.started({ now = 1, route = 'slow' }, { id = 'a' })
    local function cost(slots) return (balancer.cost({ now = 1, route = 'fast', slots = slots }, { id = 'a' })) end
    return { cost(1), cost(8) }`) as readonly [number, number]
  t.ok(one > 500, `${one}`)
  t.ok(eight < 20, `${eight}`)
})

t.test('the only instance that has not failed is found among many', { skip }, async t => {
  t.equal(
    runLua(`${PRELUDE}
    local request, instances = { now = 1, route = 'many', tried = {} }, {}
    for at = 1, 100 do
      instances[at] = { id = 'many' .. at }
      request.tried['many' .. at] = at ~= 50
    end
    return balancer.pick(request, instances).id`),
    'many50'
  )
})

t.test('answers that are read out of order do not make an instance look more concurrent', { skip }, async t => {
  t.same(
    runLua(`
    local workload = require('workload')
    --- Sends pairs of requests, of which one in so many is answered in reverse.
    local function slots_after(reversed)
      for pair = 1, 300 do
        local first, second = workload.add(reversed, 1), workload.add(reversed, 1)
        if pair % reversed == 0 then first, second = second, first end
        workload.remove(reversed, first, 1)
        workload.remove(reversed, second, 1)
      end
      return workload.slots(reversed, 1)
    end
    return { slots_after(10), slots_after(2) }`),
    [1, 2]
  )
})
