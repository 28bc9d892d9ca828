services:
  app:
    depends_on: {db: {condition: service_healthy}, cache: {condition: service_started}}
  worker:
    depends_on: [cache]
  proxy:
    ports: ["8080:80"]
    depends_on: {app: {condition: service_healthy}}
secrets: {db-password: {file: ./password}}
