/*
 * The commands of the package `hivemind`: in a checkout they run from its workspaces, installed from the folder that
 * scripts/package.ts fills. Old versions of Node must be able to read this file; launch.js tells them what to do.
 */
'use strict'
var fs = require('fs')
var path = require('path')

var root = path.join(__dirname, '..')
// The tarball has a folder `packages` too, for the pages to which its manual links.
var isCheckout = fs.existsSync(path.join(root, 'tsconfig.json'))
var modules = path.join(root, isCheckout ? 'node_modules' : 'package/node_modules')

module.exports = function run(command) {
  require(path.join(modules, '@hivemind', 'cli', 'bin', command + '.js'))
}
