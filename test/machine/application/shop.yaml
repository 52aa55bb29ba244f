name: shop
services:
  web:
    image: tiny
    command: httpd -f -p 80 -h /data
    init: true
    healthcheck: { test: grep hivemind-container /proc/self/attr/current, interval: 10s }
    ports: ["8080:80"]
    volumes: ["data:/data", "files:/files"]
    mem_limit: 48m
    cpus: 0.25
    pids_limit: 40
    x-hivemind: { route: shop.example.com, port: 80 }
volumes:
  data: # btrfs
    x-hivemind: { backup: daily }
  files: {} # ext4
