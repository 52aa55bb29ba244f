/*
 * Lets Node keep the compiled code of `hivemind` between commands, in `~/.cache/hivemind`.
 *
 * Node runs what it finds there. So there is no cache where another account could write, as when root runs a command
 * with the HOME of a user.
 */
'use strict'
var fs = require('fs')
var path = require('path')

var WRITABLE_BY_OTHERS = 0o022
/** In such a directory, others cannot replace what is ours. */
var STICKY = 0o1000

function isOwn(stat) {
  return stat.isDirectory() && stat.uid === process.geteuid() && (stat.mode & WRITABLE_BY_OTHERS) === 0
}

/** Whether no other account can replace what a directory, or one above it, contains. */
function isGuarded(directory) {
  var stat = fs.lstatSync(directory)
  var isOfRoot = stat.uid === 0 && ((stat.mode & WRITABLE_BY_OTHERS) === 0 || (stat.mode & STICKY) !== 0)
  var parent = path.dirname(directory)
  return (isOwn(stat) || isOfRoot) && (parent === directory || isGuarded(parent))
}

/** The directory for the cache, which is created if necessary; null if it would not be safe. */
function cacheDirectory(home) {
  var directory = fs.realpathSync.native(home)
  if (!isOwn(fs.lstatSync(directory)) || !isGuarded(path.dirname(directory))) return null
  for (var name of ['.cache', 'hivemind']) {
    directory = path.join(directory, name)
    if (!fs.existsSync(directory)) fs.mkdirSync(directory, { mode: 0o700 })
    if (!isOwn(fs.lstatSync(directory))) return null
  }
  return directory
}

module.exports = function enableCompileCache() {
  if (!process.env.HOME || process.env.NODE_COMPILE_CACHE || process.env.NODE_DISABLE_COMPILE_CACHE) return
  try {
    var directory = cacheDirectory(process.env.HOME)
    if (directory !== null) require('module').enableCompileCache(directory)
  } catch (_) {
    /* With a missing, full or read-only home, the command only starts more slowly. */
  }
}
