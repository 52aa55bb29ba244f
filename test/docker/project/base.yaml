services:
  base:
    environment: { INHERITED: base }
