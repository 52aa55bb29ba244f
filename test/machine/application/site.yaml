x-base: &base
  image: tiny
  command: ["sh", "-c", "trap exit TERM; echo started >> /starts; httpd -f -h / & wait"]
services:
  web: *base
  store: { <<: *base, volumes: ["data:/data"] }
volumes:
  data: { x-hivemind: { backup: daily } }
