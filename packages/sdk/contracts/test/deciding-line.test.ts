/**
 * Goal: of what common programs print when they die, the line with the reason is chosen. Method: a table, and noise.
 */
import t from 'tap'
import type { LogLine } from '../src/applications/logs.ts'
import { decidingLines } from '../src/diagnosis/deciding-line.ts'

const linesOf = (texts: readonly string[], stepMs = 1, replica = 'shop.db.1.1'): LogLine[] =>
  texts.map((text, at) => ({ service: 'db', replica, time: new Date(at * stepMs).toISOString(), text }))
const chosen = (texts: readonly string[], hasFailed = true, stepMs = 1): string | undefined =>
  decidingLines(linesOf(texts, stepMs), hasFailed)[0]?.text

/** The lines that are quoted begin with `>`. */
const OUTPUTS = {
  'PostgreSQL without its WAL': `
    [1] LOG:  starting PostgreSQL 15.10
    [28] FATAL:  the database system is starting up
    [27] LOG:  invalid primary checkpoint record
   >[27] PANIC:  could not locate a valid checkpoint record
    [29] FATAL:  the database system is in recovery mode
    [1] LOG:  startup process (PID 27) was terminated by signal 6: Aborted
    [1] LOG:  aborting startup due to startup process failure
    [1] LOG:  database system is shut down`,
  'PostgreSQL of another version': `
    [7] FATAL:  the database system is starting up
   >[1] FATAL:  database files are incompatible with server
    [1] DETAIL:  The data directory was initialized by PostgreSQL version 14`,
  MySQL: `
    0 [Warning] [MY-011068] [Server] The syntax '--skip-host-cache' is deprecated
   >1 [ERROR] [MY-012224] [InnoDB] Checksum mismatch in datafile: ./ibdata1, Space ID:0, Flags: 16384.
    1 [ERROR] [MY-012930] [InnoDB] Plugin initialization aborted with error Data structure corruption.
    1 [ERROR] [MY-010334] [Server] Failed to initialize DD Storage Engine
    0 [ERROR] [MY-010020] [Server] Data Dictionary initialization failed.
    0 [ERROR] [MY-010119] [Server] Aborting
    0 [System] [MY-010910] [Server] /usr/sbin/mysqld: Shutdown complete (mysqld 8.0.36)`,
  'Redis with a damaged file': `
    1:M 03 Jan 2027 01:00:00.000 # Wrong signature trying to load DB from file
   >1:M 03 Jan 2027 01:00:00.000 # Fatal error loading the DB: Invalid argument. Exiting.
    1:C 03 Jan 2027 01:00:01.000 # WARNING Memory overcommit must be enabled! It can also cause a failure.`,
  'Redis with a wrong setting': `
    *** FATAL CONFIG FILE ERROR (Redis 7.0.15) ***
    Reading the configuration file, at line 2
   >>>> 'maxmemry 1gb'
    Bad directive or wrong number of arguments`,
  nginx: `
    [warn] 1#1: the "user" directive makes sense only if the master process runs with super-user privileges
   >nginx: [emerg] bind() to 0.0.0.0:80 failed (13: Permission denied)
    nginx: [emerg] still could not bind()`,
  'Node under npm': `
    node:internal/modules/cjs/loader:1228
      throw err;
      ^
   >Error: Cannot find module 'express'
        at Module._resolveFilename (node:internal/modules/cjs/loader:1225:15) {
      code: 'MODULE_NOT_FOUND'
    }
    Node.js v20.11.0
    npm error Error: command failed`,
  'Node with a cause': `
    TypeError: fetch failed
        at node:internal/deps/undici/undici:12500:13 {
   >  [cause]: Error: getaddrinfo ENOTFOUND api
    }`,
  'Node with a code': `
   >TypeError [ERR_INVALID_URL]: Invalid URL
    Node.js v20.11.0`,
  'Python under gunicorn': `
    [7] [ERROR] Exception in worker process
    Traceback (most recent call last):
      File "/app/settings.py", line 9, in <module>
        raise KeyError(key) from None
   >KeyError: 'DATABASE_URL'
    [1] [ERROR] Worker (pid:7) exited with code 3
    gunicorn.errors.HaltServer: <HaltServer 'Worker failed to boot.' 3>`,
  'Python with a chain': `
    KeyError: 'SECRET_KEY'
    During handling of the above exception, another exception occurred:
   >django.core.exceptions.ImproperlyConfigured: Set the SECRET_KEY environment variable`,
  Go: `
    level=error msg="cache is cold"
   >panic: runtime error: invalid memory address or nil pointer dereference
    [signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x48f3b6]
    goroutine 1 [running]:
    main.main()
    exit status 2`,
  'Go with log.Fatal': `
    2027/01/03 01:00:00 starting
   >2027/01/03 01:00:00 dial tcp 10.0.0.5:5432: connect: connection refused
    2027/01/03 01:00:01 starting`,
  Java: `
    ERROR 1 --- [main] o.s.boot.SpringApplication : Application run failed
    org.springframework.beans.factory.BeanCreationException: Error creating bean with name 'flyway'
    \tat org.springframework.beans.factory.support.AbstractBeanFactory.getBean(AbstractBeanFactory.java:199)
    Caused by: org.postgresql.util.PSQLException: The connection attempt failed.
   >Caused by: java.net.UnknownHostException: db
    \t... 24 common frames omitted
    WARN java.lang.IllegalStateException: the context is closed`,
  'Spring Boot': `
    APPLICATION FAILED TO START
   >Description:

   >Failed to configure a DataSource: 'url' attribute is not specified.
    Action:`,
  Rust: `
   >thread 'main' panicked at src/main.rs:4:37:
   >PORT must be set: NotPresent
    note: run with RUST_BACKTRACE=1 environment variable to display a backtrace`,
  Ruby: `
   >/app/config.rb:3:in 'fetch': key not found: "REDIS_URL" (KeyError)
    \tfrom /app/config.rb:3:in '<main>'
    Exiting`,
  'a logger of JSON': `
    {"level":50,"msg":"retrying"}
   >{"level":60,"msg":"the licence has expired"}
    {"level":30,"msg":"bye"}`,
  'a shell without the program': `
   >/entrypoint.sh: 4: exec: gunicorn: not found
    waiting for the database`,
  'a shell without a variable': `
   >/entrypoint.sh: line 3: API_KEY: unbound variable
    cleaning up`,
  'a script that only says what it wants': `
    starting
   >give me a licence key`
}

for (const [program, output] of Object.entries(OUTPUTS)) {
  t.test(`the reason is found in the output of ${program}`, async t => {
    const rows = output.split('\n')
    const texts = rows.map(row => row.slice(4))
    const expected = texts
      .filter((_, at) => rows[at]?.[3] === '>')
      .join(' ')
      .trim()
    t.equal(chosen(texts), expected)
    t.equal(chosen([...texts, ...texts, ...texts]), expected, 'also if it is started again at once')
  })
}

t.test('a graver error does not count if it belongs to an earlier failure', async t => {
  t.equal(chosen(['PANIC: old', 'ERROR: new'], true, 2_000), 'PANIC: old')
  t.equal(chosen(['PANIC: old', 'ERROR: new'], true, 2_001), 'ERROR: new')
  t.equal(chosen(['PANIC: old', 'ERROR: new'], true, 86_400_000), 'ERROR: new')
  t.equal(chosen(['PANIC: old', 'ERROR: run 1', 'ERROR: run 2']), 'ERROR: run 2')
})

t.test('without an error, only the one replica that is known to fail is quoted', async t => {
  const texts = ['GET /error.html 404 not found']
  t.equal(chosen(texts, false), undefined)
  t.strictSame(decidingLines([...linesOf(texts), ...linesOf(texts, 1, 'other')], true), [])
  t.equal(chosen(['', ' ']), undefined)
})

t.test('a program that has started well is quoted only with a complaint', async t => {
  for (const ready of [
    '1:M 03 Jan 2027 03:04:57.322 * Ready to accept connections',
    'mysqld: ready for connections.',
    '[INFO] Listening at: http://0.0.0.0:8000',
    'Uvicorn running on http://0.0.0.0:8000',
    'Server started'
  ]) {
    t.equal(chosen(['starting', ready]), undefined, ready)
    t.equal(chosen([ready, 'GET / 200']), undefined)
    t.equal(chosen(['Bad file format', ready]), 'Bad file format')
  }
})

t.test('a quote is short, keeps its error, and has nothing that a terminal or a page would act on', async t => {
  t.equal(chosen(['\u001b[1;31mERROR\u001b[0m a\u001b[2Jb\u202ec\rd']), 'ERROR a [2Jb c d')
  t.match(chosen([`${'x '.repeat(400)}KeyError: cart${' y'.repeat(400)}`]), /^\.{3}[x ]+KeyError: cart[y ]+\.{3}$/)
  const parts = ['ERROR ', 'Error: ', ':', '\u001b[', '😀', '\u2028', '\0', 'a.b.', 'x'.repeat(290), ' ', '\ud800']
  let seed = 1
  const next = (below: number): number => {
    seed = (seed * 48_271) % 2_147_483_647
    return seed % below
  }
  const noise = (): string => Array.from({ length: next(40) }, () => parts[next(parts.length)]).join('')
  const quotes = Array.from({ length: 300 }, () => chosen([noise(), noise(), noise()]) ?? '')
  t.strictSame(
    quotes.filter(text => text.length > 300 || /[\p{Cc}\p{Cs}\p{Zl}]/u.test(text)),
    []
  )
})
