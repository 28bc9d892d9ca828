# For the tutorial in docs/push-to-deploy.md: the cluster builds the application, and generates the password.
# The worker and the report name the same image, so they run what is built here.
services:
  app:
    build: ./app
    pull_policy: build

secrets:
  db-password: !override {x-gantry: {generate: 32}}
