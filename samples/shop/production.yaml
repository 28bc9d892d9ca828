# For the tutorial in docs/three-servers.md: the password is in the repository, encrypted, and the certificate is a wildcard.
# Set DOMAIN in .env.
services:
  proxy:
    x-gantry:
      ingress: !override {host: "*.${DOMAIN:-example.com}", tls: auto}

secrets:
  db-password: !override {file: ./db-password}
