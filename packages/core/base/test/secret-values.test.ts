// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of a shell
import t from 'tap'
import { findNewSecrets, findSecrets, isSecretName } from '../src/index.ts'

t.test('a name tells a secret from a file, a hash and a public key', t => {
  const secret = ['REDIS_PASSWORD', 'smtpPassword', 'apiKey', 'DB_PASS', 'X-Api-Key', '--requirepass', 'MYSQL_PWD']
  const plain = ['PASSWORD_FILE', 'publicKey', 'key', 'GIT_HASH', 'PWD', 'maxTokens', 'bypass', 'tokenUrl', 'PORT']
  t.same([...secret, ...plain].filter(isSecretName), secret)
  t.end()
})

t.test('secrets are found by their field or by the text around them', t => {
  const found: [unknown, string][] = [
    [{ smtp: { host: 'mail', password: 'hunter2' } }, 'smtp.password'],
    [{ pin: 7777 }, 'pin'],
    [{ url: 'postgres://shop:hunter2@db/shop' }, 'url'],
    [{ credentials: { user: 'shop', value: 'hunter2' } }, 'credentials.value'],
    [{ tokens: ['hunter2'] }, 'tokens.0'],
    [{ key: 'f3a9c1d07b5e42688a1c90de' }, 'key'],
    [{ password: '${PASSWORD:-hunter2}' }, 'password'],
    [['redis-server', '--requirepass', 'hunter2'], '2'],
    [['psql', '--password=hunter2'], '1'],
    ['redis-server --requirepass hunter2', ''],
    ['PGPASSWORD=hunter2 psql', ''],
    [{ test: ['redis-cli', '-h', 'db', '-a', 'hunter2', 'ping'] }, 'test'],
    [['sh', '-c', 'mysqladmin ping -u root -phunter2'], '2'],
    ['curl -fs -u ann:hunter2 localhost', ''],
    ['#cloud-config\nusers:\n  - name: ann\n    plain_text_passwd: "hunter2"\n', ''],
    ['#cloud-config\nchpasswd:\n  list: |\n    root:hunter2\n', ''],
    ['#!/bin/sh\necho "root:hunter2" | chpasswd', ''],
    ['Authorization: Basic aHVudGVyMg==', ''],
    ['curl -H "Authorization: Bearer hunter" localhost', ''],
    ['Cookie: session=hunter2', ''],
    ['{"api_key": "hunter2"}', ''],
    ['postgres://shop:hun/ter+2@db/shop', ''],
    ['smtp://ann:hun ter&2@mail:25', ''],
    ['root:hunter2@tcp(db:3306)/shop', ''],
    [{ smtpAuth: 'ann:hunter2' }, 'smtpAuth'],
    ['celery flower --basic_auth=admin:hunter2', ''],
    [{ stripe: `sk_live_${'x'.repeat(24)}` }, 'stripe'],
    ['REDISCLI_AUTH=hunter2 redis-cli ping', ''],
    [['redis-cli', '-h', 'db', 'AUTH', 'hunter2'], ''],
    ['echo "requirepass hunter2" > /redis.conf', ''],
    ['mongosh -u root -p hunter2', ''],
    ['sqlcmd -U sa -P hunter2', ''],
    ['nats-server --auth hunter2', ''],
    ['mc alias set local http://minio:9000 admin hunter2', ''],
    [{ REDIS_PW: 'hunter2' }, 'REDIS_PW'],
    ['the new password is hunter2', ''],
    ['https://hooks.slack.com/services/T0/B0/hunter2', ''],
    ['-----BEGIN PRIVATE KEY-----\nhunter2', '']
  ]
  for (const [value, path] of found) t.same(findSecrets(value), [path], JSON.stringify(value))
  t.end()
})

t.test('references, files, hashes, switches, counts and public keys are not secrets', t => {
  const harmless = [
    { password: '', token: '${TOKEN}', secret: '$SECRET', apiKey: '{{ key }}', credentials: 'include' },
    { passwordFile: '/x/pw', DB_PASSWORD_FILE: 'pw', privateKey: '/etc/tls/key', signingKey: 'signing.pem' },
    { passwordHash: 'abc', password: '$2b$10$abcdefghijk', hash: 'f3a9c1d07b5e42688a1c90de' },
    { usePassword: 'always', password: true, tokens: 4096, MAX_TOKENS: '4096', secret: { name: 'db', length: 8 } },
    { key: 'customerId', keys: ['ssh-ed25519 AAAAC3Nza ada'], publicKey: 'f3a9c1d07b5e42688a1c90de' },
    ['mysql', '-P', '3306', '--password', '--verbose', '--no-password', 'shop', '--sort-key', 'name'],
    'redis-server --requirepass "$REDIS_PASSWORD"',
    'sh -c \'PGPASSWORD=$(cat /run/secrets/db) psql --password "$$PW"\'',
    'postgres://shop:${PASSWORD}@db/shop?sortkey=name',
    'Authorization: Bearer ${TOKEN}',
    ['redis-cli', '-a', '${REDIS_PASSWORD}', 'ping'],
    'mysqladmin ping -p"$MYSQL_PASSWORD" --port 3306 && mysql -p shop; mkdir -p /data; ls -a /',
    '#cloud-config\nchpasswd: { expire: false }\nlock_passwd: false # why\npasswd: $6$salt$hash\nssh_pwauth: true\n',
    'accepts bearer tokens',
    'the password is too short',
    'curl http://web:8080/ --user-agent ann@shop; curl http://web:${PORT}/@ann',
    'skopeo copy docker://nginx:1.29-alpine@sha256:abc docker://redis:latest@sha256:abc',
    { auth: 'ldap:389', forwardAuth: 'http://auth', basicAuth: 'ann:$2y$05$abc', pageToken: 'abc123' },
    'traefik --accesslog.fields.headers.names.Authorization=drop',
    'etcd --initial-cluster-token etcd-cluster-1 --auth-token simple',
    'certbot --dns-cloudflare-credentials cloudflare.ini; ansible-playbook --private-key id_rsa',
    'echo "requirepass $$PASSWORD" > /redis.conf; mc alias set local http://minio:9000 admin "$$PASSWORD"',
    'keycloak:8080/health'
  ]
  for (const value of harmless) t.same(findSecrets(value), [], JSON.stringify(value))
  t.end()
})

t.test('the name of a stored secret is not a secret', t => {
  t.same(
    findSecrets({ password: 'smtp', token: 'other' }, text => text === 'smtp'),
    ['token']
  )
  t.end()
})

t.test('a secret that is stored already is not new, even if the text around it changes', t => {
  const stored = { command: ['sh', '-c', 'serve --password hunter2'] }
  t.same(findNewSecrets({ command: ['serve', '-v', '--password', 'hunter2'] }, stored), [])
  t.same(findNewSecrets({ command: ['sh', '-c', 'serve --password hunter2 --token other'] }, stored), ['command.2'])
  t.same(findNewSecrets({ password: 'serve' }, stored), ['password'])
  t.end()
})

t.test('the time for hostile text grows no faster than its length', t => {
  const units = [
    'a',
    ' ',
    '$',
    '${',
    '{{',
    '"',
    '\\',
    '_header cookie ',
    'key=',
    'key="',
    'key":"',
    ' --token',
    'curl a ',
    'mysql -p"',
    '\nchpasswd:',
    '\ntoken: "',
    'echo a:',
    'a:',
    'auth=a:',
    'password is ',
    'mc alias set a http://a ',
    'ghp_',
    '://a:'
  ]
  const cpuMs = (unit: string, length: number): number => {
    const text = unit.repeat(length / unit.length)
    const before = process.cpuUsage()
    findSecrets([text, { password: text, [text]: 'a' }, `token=${text}`, `key":"${text}`, ` --token${text}`])
    return process.cpuUsage(before).user / 1000
  }
  // Quadratic time would be 256 times as long.
  for (const unit of units) t.ok(cpuMs(unit, 2 ** 20) < 64 * (cpuMs(unit, 2 ** 16) + 5), JSON.stringify(unit))
  t.end()
})
