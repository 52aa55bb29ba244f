/*
 * Runs a program of this package on a supported version of Node. The syntax is that of Node 12: an old Node runs the
 * program with the npm package `node` when that is installed, or prints what to install.
 */
'use strict'
var fs = require('fs')
var path = require('path')

var NEEDED = 26
var root = path.join(__dirname, '..')

/** Why to run the sources: requested with --conditions, or because there is no build. Null to run the bundle. */
function wantsSources(bundle) {
  var asked = process.execArgv.concat((process.env.NODE_OPTIONS || '').split(' ')).join(' ')
  var condition = /(--conditions|-C)[ =]hivemind-src/.test(asked)
  return condition ? 'requested' : fs.existsSync(bundle) ? null : 'unbuilt'
}

/** Path of a supported Node from the npm package `node`, or null. */
function newerNode() {
  try {
    var manifest = require.resolve('node/package.json', { paths: [root] })
    if (parseInt(JSON.parse(fs.readFileSync(manifest, 'utf8')).version, 10) < NEEDED) return null
    var binary = path.join(path.dirname(manifest), 'bin', 'node')
    return fs.existsSync(binary) ? binary : null
  } catch (_) {
    return null
  }
}

/**
 * Run the program with another Node, in place of this process if it can be replaced. Otherwise pass signals on to it, and
 * exit like it; an agent in the foreground ends when its launcher is killed.
 */
function handOver(binary, options, script) {
  var words = options.concat([script], process.argv.slice(2))
  if (process.execve) process.execve(binary, [binary].concat(words), process.env)
  var env = Object.assign({}, process.env, { HIVEMIND_LAUNCHER: String(process.pid) })
  var child = require('child_process').spawn(binary, words, { stdio: 'inherit', env: env })
  // A terminal sends SIGINT and SIGQUIT to both processes. Without a terminal they have to be passed on.
  var terminal = process.stdin.isTTY || process.stdout.isTTY || process.stderr.isTTY
  var signals = ['SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGHUP', 'SIGUSR1']
  signals.forEach(function (signal, at) {
    process.on(signal, function () {
      if (at > 1 || !terminal) child.kill(signal)
    })
  })
  child.on('error', function (error) {
    process.stderr.write('error HIVE_CLI_NODE: ' + binary + ' cannot be started: ' + error.message + '\n')
    process.exit(78)
  })
  child.on('exit', function (code, signal) {
    if (signal === null) process.exit(code)
    signals.forEach(function (name) {
      process.removeAllListeners(name)
    })
    process.kill(process.pid, signal)
  })
}

function refuse() {
  var isCheckout = fs.existsSync(path.join(root, 'src'))
  process.stderr.write(
    'error HIVE_CLI_NODE: hivemind needs Node.js ' +
      NEEDED +
      ' or newer; this is ' +
      process.version +
      ' (' +
      process.execPath +
      '). ' +
      (isCheckout
        ? 'Run npm ci in this checkout: it brings Node.js ' + NEEDED + ' with it.'
        : 'Install it from https://nodejs.org/en/download, or run npm install node@' +
          NEEDED +
          ' in the same project.') +
      '\n'
  )
  process.exit(78)
}

function refuseWindows() {
  process.stderr.write(
    'error HIVE_CLI_SYSTEM: hivemind does not run on Windows; use WSL. Run wsl --install, and ' +
      'install Node.js and hivemind there.\n'
  )
  process.exit(78)
}

/** Runs `src/ENTRY.ts`, or the file that scripts/bundle.ts has made of it. */
module.exports = function launch(entry, bundleName) {
  if (process.platform === 'win32') return refuseWindows()
  var bundle = path.join(root, 'bundle', bundleName)
  var sources = wantsSources(bundle)
  var old = parseInt(process.versions.node, 10) < NEEDED
  var binary = old ? newerNode() : process.execPath
  if (binary === null) return refuse()
  var script = sources === null ? bundle : path.join(root, 'src', entry + '.ts')
  if (old || sources === 'unbuilt')
    return handOver(binary, sources === null ? [] : ['--conditions=hivemind-src'], script)
  // Node would open a debugger, through which every local account could use the token of this command.
  process.on('SIGUSR1', function () {})
  // The program reads its arguments as if Node had started it directly.
  process.argv[1] = script
  // `hivemind-lite` is too small to gain from it.
  if (entry === 'main') require('./compile-cache.js')()
  require(script)
}
