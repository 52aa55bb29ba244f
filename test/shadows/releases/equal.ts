/** Releases that behave as the application does. Those of every other file in this folder have a fault. */
import { type Release, shop, tracker } from '../release.ts'

const middleware = (name: string) => ['MIDDLEWARE=[', `MIDDLEWARE=['django.middleware.${name}',`] as const

export const RELEASES: readonly Release[] = [
  shop('unchanged'),
  shop('pages have ETags', middleware('http.ConditionalGetMiddleware')),
  shop('pages have a Content-Length', middleware('common.CommonMiddleware')),
  shop('a template is indented', ['<main>{% block', '\n  <main>\n    {% block']),
  shop('JSON has its keys in another order', ["values('id', 'name', 'cents')", "values('cents', 'name', 'id')"]),
  shop('a query is split in two', ["select_related('user')", "prefetch_related('user')"]),
  shop('shipping is computed in another way', [
    'total if total >= 3000 else total + 490',
    'total + 490 * (total < 3000)'
  ]),
  shop('a header names the version', [
    '        return response',
    "        response['X-Version'] = '2'\n        return response"
  ]),
  shop('traces have another source', ['secrets.token_hex(4)', 'uuid.uuid4().hex[:8]']),
  shop('payments are faster', ['time.sleep(0.02 if', 'time.sleep(0.001 if']),
  tracker('unchanged'),
  tracker('JSON is indented', ['JSON.generate', 'JSON.pretty_generate']),
  tracker('a table has an index', [
    '  CREATE TABLE comments',
    '  CREATE INDEX owners ON tickets (owner);\n  CREATE TABLE comments'
  ]),
  tracker('the clock is two seconds ahead', ['Time.now.to_i', 'Time.now.to_i + 2']),
  tracker('the tips are in another order', ["'Search', 'Filter'", "'Filter', 'Search'"]),
  tracker('a list is sorted in Ruby', ["ORDER BY id DESC LIMIT 5', user)", "', user).max_by(5) { |row| row['id'] }"]),
  tracker('answers say how long they took', ['  set :environment', '  use Rack::Runtime\n  set :environment']),
  tracker('the database has a write-ahead log', [
    'PRAGMA synchronous',
    'PRAGMA journal_mode = WAL; PRAGMA synchronous'
  ]),
  tracker('notifications are sent later', ["sleep 0.02 if input['points'].odd?", 'Thread.new { sleep 0.02 }']),
  tracker('the statistics are slower', ["get('/api/stats') { ", "get('/api/stats') { sleep 0.06; "])
]
