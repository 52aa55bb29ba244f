# An issue tracker in Sinatra with SQLite: sessions in an encrypted cookie, CSRF tokens, a few pages and a JSON API.
# Puma serves this file. It creates its tables in the working directory.
require 'json'
require 'securerandom'
require 'sinatra/base'
require 'sqlite3'
require 'time'

DB = SQLite3::Database.new('tracker.db', results_as_hash: true)
DB.execute_batch <<~SQL
  PRAGMA synchronous = OFF;
  CREATE TABLE tickets (id INTEGER PRIMARY KEY, owner, title, state, points, created_at);
  CREATE TABLE comments (id INTEGER PRIMARY KEY, ticket_id, author, text);
  INSERT INTO tickets VALUES (1, 'team', 'Plan the <next> release', 'open', 3, '2026-01-05T08:00:00Z'),
    (2, 'team', 'Write the manual', 'open', 5, '2026-01-06T09:30:00Z'),
    (3, 'team', 'Order coffee', 'closed', 1, '2026-01-07T16:45:00Z');
SQL
LOCK = Mutex.new
TIPS = ['Search', 'Filter', 'Export'].freeze

class Tracker < Sinatra::Base
  set :environment, :production
  set :session_secret, '0123456789abcdef' * 8
  set :sessions, key: 'tracker', same_site: :lax, expire_after: 86_400
  set :protection, use: :authenticity_token, reaction: :deny

  template :layout do
    '<!doctype html><title>Tracker</title>
    <meta name="csrf-token" content="<%= Rack::Protection::AuthenticityToken.token(session) %>">
    <header>Hello <%= user || "guest" %></header><main><%= yield %></main><aside>Try <%= TIPS.sample %></aside>'
  end
  template(:login) { '<form method="post"><input name="name"><input name="password" type="password"></form>' }
  template :board do
    '<table><% @tickets.each do |ticket| %><tr><td><a href="/tickets/<%= ticket["id"] %>"><%= h ticket["title"] %></a>
    </td><td><%= ticket["state"] %></td></tr><% end %></table>'
  end
  template :ticket do
    '<h1><%= h @ticket["title"] %></h1><p>Estimate: <%= @ticket["points"] %></p>
    <% @comments.each do |comment| %><p><b><%= comment["author"] %></b> <%= h comment["text"] %></p><% end %>'
  end

  helpers do
    def user = session[:user]
    def h(text) = Rack::Utils.escape_html(text)
    def query(sql, *values) = LOCK.synchronize { DB.execute(sql, values) }
    def input = @input ||= JSON.parse(request.body.read)
    def own_tickets = query('SELECT * FROM tickets WHERE owner = ? ORDER BY id DESC LIMIT 5', user)

    def find_ticket
      query("SELECT * FROM tickets WHERE id = ? AND owner IN (?, 'team')", params[:id].to_i, user).first or halt 404
    end

    def reply(fields)
      content_type :json
      cache_control :private, :no_store
      JSON.generate(fields.merge(meta: { request: SecureRandom.uuid, shard: SecureRandom.hex(5), at: Time.now.to_i }))
    end
  end

  before('/api/*') { halt 401, reply(error: 'Log in first.') unless user }

  get('/healthz') { 'ok' }
  get('/login') { erb :login }

  post '/login' do
    halt 401, 'Wrong password.' unless params[:password] == 'secret'
    session[:user] = params[:name]
    redirect '/board'
  end

  post '/logout' do
    session.delete(:user)
    redirect '/login'
  end

  get '/board' do
    redirect '/login' unless user
    @tickets = own_tickets
    erb :board
  end

  get '/tickets/:id' do
    @ticket = find_ticket
    @comments = query('SELECT * FROM comments WHERE ticket_id = ? ORDER BY id DESC LIMIT 3', @ticket['id'])
    erb :ticket
  end

  get('/api/tickets') { reply(tickets: own_tickets) }
  get('/api/tickets/:id') { reply(ticket: find_ticket) }
  get('/api/stats') { reply(query("SELECT count(*) AS open, sum(points) AS points FROM tickets WHERE state = 'open'")[0]) }

  post '/api/tickets' do
    halt 422, reply(error: 'A ticket needs a title.') if input['title'].empty?
    ticket, = query("INSERT INTO tickets VALUES (NULL, ?, ?, 'open', ?, ?) RETURNING *",
                    user, input['title'], input['points'], Time.now.utc.iso8601)
    # A notification takes its time, so tickets end in another order than they got their IDs.
    sleep 0.02 if input['points'].odd?
    status 201
    reply(ticket: ticket)
  end

  patch '/api/tickets/:id' do
    query('UPDATE tickets SET state = ? WHERE id = ?', input['state'], find_ticket['id'])
    reply(ticket: find_ticket)
  end

  post '/api/tickets/:id/comments' do
    query('INSERT INTO comments VALUES (NULL, ?, ?, ?)', find_ticket['id'], user, input['text'])
    204
  end
end

run Tracker
