/** Which paths count as slow, and what follows: the pure Lua, and simulated requests without waiting. */
import * as fc from 'fast-check'
import t from 'tap'
import { runLua } from '../lua.ts'
import { skip } from '../nginx.ts'

const namesOf = (targets: readonly string[]): readonly string[] =>
  runLua(`
  local names = {}
  for at, target in ipairs(require('cjson').decode(ngx.decode_base64(table.concat({ ${Buffer.from(
    JSON.stringify(targets)
  )
    .toString('base64')
    .replace(/.{1,1000}/g, "'$&',")} })))) do
    names[at] = require('path_names').of('GET', target)
  end
  return names`) as readonly string[]

t.test('the name of a path keeps its words, and has no ID or secret', { skip }, async t => {
  const expected = {
    '/': '/',
    '//reports//': '/reports',
    '/reports/17?token=abc': '/reports/*',
    '/api/v2/users/4/orders': '/api/v2/users/*/orders',
    '/files/6f1c2a9e-77aa-4c0b-9d55-0e2f6a7b8c9d/preview.png': '/files/*/preview.png',
    '/shop.Orders/ListAll': '/shop.Orders/ListAll',
    '/export/monthly_sums.csv': '/export/monthly_sums.csv',
    '/users/ann@example.com': '/users/*',
    '/cart;jsessionid=abc': '/*',
    '/caf%C3%A9': '/*',
    '/d/XkQpZrTw': '/d/*',
    '/d/qzkxwpvnd': '/d/*',
    '/webhooks/opensesame/run': '/webhooks/*/run',
    '/reset-password/sesame': '/reset-password/*',
    '/blog/how-we-made-it-fast': '/blog/*',
    '/a/b/c/d/e/f/g/h': '/a/b/c/d/e/f/*'
  }
  t.same(
    namesOf(Object.keys(expected)),
    Object.values(expected).map(path => `GET ${path}`)
  )
})

t.test('the name of a path is short and plain, whatever a client sends', { skip }, async t => {
  const parts = ['/', '/', 'orders', 'Up', '.', '-', '_', '7', '%00', '\u001b[2J', '"', '|', 'é', '?', 'ab'.repeat(20)]
  const targets = (
    await fc.sample(fc.array(fc.constantFrom(...parts), { maxLength: 30, size: 'max' }), { seed: 1, numRuns: 300 })
  ).map(chosen => `/${chosen.join('')}`)
  t.same(
    namesOf(targets).filter(name => !/^GET (\/|(\/(\*|[a-zA-Z._-]{1,32})){1,7})$/.test(name)),
    []
  )
})

t.test('slow requests get as many instances as their share needs, if that helps', { skip }, async t => {
  const cases = [
    ['share = 0.23', 4, '1'],
    ['share = 0.23', 3, '1'],
    ['share = 0.23', 8, '2'],
    ['share = 0.5', 10, '5'],
    ['share = 0.99', 4, '3'],
    ['share = 0.001', 20, '1'],
    ['share = 0.5', 2, '0 too-few'],
    ['share = 0.01', 4, '0 too-few'],
    ['is_sticky = true', 4, '0 sticky'],
    ['is_side_by_side = true', 4, '0 side-by-side'],
    ['holds_up = false', 4, '0 no-waits']
  ] as const
  const calls = cases.map(
    ([fields, instances]) =>
      `table.concat({ require('separation').decide({ holds_up = true, ${fields} }, ${instances}) }, ' ')`
  )
  t.same(
    runLua(`return { ${calls.join(', ')} }`),
    cases.map(([, , decision]) => decision)
  )
})

t.test('balancers choose the same instances, in whatever order they have them', { skip }, async t => {
  const [one, reversed, fewer] = runLua(`
    local function slow_side(first, last, step, count)
      local instances, ids = {}, {}
      for at = first, last, step do instances[#instances + 1] = { id = '10.0.0.' .. at .. ':80' } end
      for at, instance in ipairs((require('separation').divide(instances, count))) do ids[at] = instance.id end
      return ids
    end
    return { slow_side(1, 9, 1, 3), slow_side(9, 1, -1, 3), slow_side(1, 9, 1, 2) }`) as readonly string[][]
  t.same(reversed, one)
  t.same(fewer, one?.slice(0, 2))
})

t.test('a slow request uses another instance rather than time out at those for slow paths', { skip }, async t => {
  t.same(
    runLua(`local patience = require('separation').slow_patience
    return { patience(600, 60000, 0.2), patience(20000, 60000, 0.2), patience(45000, 60000, 0.2) }`),
    [1_200, 10_000, 0]
  )
})

/** `second` merges a tally: each of `answers` is a name, a kind, a number and a client. Long ones take 600 ms. */
const RECORD = `
  local records = require('path_record')
  local record = records.new(0)
  local usual_ms = 10
  local function second(answers, was_passed)
    local tally = records.tally()
    for _, one in ipairs(answers) do records.count(tally, record, one[1], one[2], one[3], 600 * one[3], one[4] or 0) end
    tally.was_passed = was_passed
    records.merge(record, tally, usual_ms, 80, record.at + 1)
  end
  local function slow() return next((records.slow(record, 80))) or 'none' end`

t.test('a flood of different paths takes no more memory, and the slow one stays known', { skip }, async t => {
  t.same(
    runLua(`${RECORD}
    for at = 1, 60 do
      local answers = {}
      for path = 1, at > 5 and 1000 or 0 do answers[path] = { at .. '/' .. path, 'long', 1 } end
      answers[#answers + 1] = { 'report', 'long', 1 }
      second(answers)
    end
    local count = 0
    for _ in pairs(record.paths) do count = count + 1 end
    return { count, slow() }`),
    [32, 'report']
  )
})

t.test('a path is not slow after one stall, nor when it has become fast', { skip }, async t => {
  t.same(
    runLua(`${RECORD}
    second({ { 'item', 'long', 50 } })
    local stalled = slow()
    for _ = 1, 5 do second({ { 'item', 'short', 100 }, { 'report', 'long', 100 } }) end
    local before = slow()
    for _ = 1, 30 do second({ { 'report', 'short', 1 } }) end
    return { stalled, before, slow() }`),
    ['none', 'report', 'none']
  )
})

t.test('the separation ends after ten minutes, and when instances answer side by side', { skip }, async t => {
  t.same(
    runLua(`${RECORD}
    local states, report = {}, { 'report', 'long', 1 }
    local function phase(seconds, answers, was_passed)
      for _ = 1, seconds do second(answers, was_passed) end
      states[#states + 1] = records.holds_up(record, record.at)
    end
    phase(10, { report })
    phase(3, { report, { 'item', 'behind', 1 } })
    phase(601, { report })
    phase(3, { report, { 'item', 'behind', 1 } })
    phase(3, { report }, true)
    return states`),
    [false, true, false, true, false]
  )
})

t.test('the separation is given up for ten minutes when the median has more than doubled', { skip }, async t => {
  t.same(
    runLua(`${RECORD}
    local states = {}
    for _, phase in ipairs({ { 10, 10 }, { 60, 18 }, { 3, 500 }, { 10, 18 }, { 30, 40 }, { 500, 10 }, { 100, 10 } }) do
      usual_ms = phase[2]
      for _ = 1, phase[1] do second({ { 'report', 'long', 1 }, { 'item', 'behind', 1 } }) end
      states[#states + 1] = records.holds_up(record, record.at)
    end
    return states`),
    [true, true, true, true, false, false, true]
  )
})

t.test('a path that one client has asked for a few times is not shown', { skip }, async t => {
  t.same(
    runLua(`${RECORD}
    for at = 1, 10 do
      second({ { 'GET /users/ann', 'long', 1 }, { 'GET /search', 'long', 1, at % 3 }, { 'POST /sums', 'long', 3 } })
    end
    return records.published(record, (records.slow(record, 80)))`),
    { 'GET [rare path]': 600, 'GET /search': 600, 'POST /sums': 600 }
  )
})

interface Run {
  readonly slowP50: number
  readonly p99: number
  readonly slowP99: number
  /** Slow requests of each instance, the most first. */
  readonly slowAt: readonly number[]
  readonly named: Readonly<Record<string, true>>
}
const simulate = (fields: string) =>
  runLua(`return require('slow_simulation')({ ${fields} })`) as { readonly apart: Run; readonly off: Run }

for (const balancers of [1, 2]) {
  t.test(
    `other requests wait half as long, and slow ones do not starve, with ${balancers} balancers`,
    { skip },
    async t => {
      const { apart, off } = simulate(`balancers = ${balancers}`)
      t.same(Object.keys(apart.named), ['GET /reports/*'])
      t.ok(apart.p99 <= off.p99 / 2, `${apart.p99} and ${off.p99}`)
      t.ok(apart.slowP99 <= off.slowP99 * 2, `${apart.slowP99} and ${off.slowP99}`)
      t.ok((apart.slowAt[0] ?? 0) > 0.75 * apart.slowAt.reduce((one, other) => one + other), `${apart.slowAt}`)
    }
  )
}

t.test('slow requests are not kept to an instance that is slow as a whole', { skip }, async t => {
  const { apart, off } = simulate('lagging = 4, load = 0.5, seed = 2')
  t.ok(apart.slowP99 <= off.slowP99 * 2, `${apart.slowP99} and ${off.slowP99}`)
})

t.test('slow requests that are nearly all the work keep all instances', { skip }, async t => {
  const { apart, off } = simulate('slow_part = 0.2, instances = 3, load = 0.6, seconds = 500')
  t.same(Object.keys(apart.named), ['GET /reports/*'])
  t.ok(apart.slowP50 <= off.slowP50 * 1.2, `${apart.slowP50} and ${off.slowP50}`)
})

t.test('after an instance for slow paths has failed, paths are not separated for a while', { skip }, async t => {
  t.same(
    runLua(`
    local instances = { { id = 'a' }, { id = 'b' }, { id = 'c' }, { id = 'd' } }
    local request = {
      route = 'r', now = 100, tried = {}, is_doubtful = true, slow_ms = 600, plan = { learns = 60 },
      situation = { holds_up = true, share = 0.25 }
    }
    local function is_apart() return select(2, require('slow_paths').pick(request, instances)) ~= nil end
    local before, slow = is_apart(), require('separation').divide(instances, 1)[1].id
    require('health').failed('r', slow, 500, instances, 100)
    local after = is_apart()
    for _ = 1, 10 do require('health').answered('r', slow, 100) end
    return { before, after, is_apart() }`),
    [true, false, true]
  )
})

t.test('instances with several slots get requests as without slow paths', { skip }, async t => {
  t.same(simulate('slots = 4, seconds = 10').apart.named, {})
})
