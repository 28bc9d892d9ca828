# A MongoDB replica set. With the official image, write the health check and the init command for mongosh.
services:
  mongo:
    image: lab/mongo:8
    hostname: "mongo-{{.Task.Slot}}"
    command: mongod --replSet rs --bind_ip_all
    volumes: [data:/data/db]
    stop_grace_period: 1m
    healthcheck:
      # A member that is still recovering must not count as ready.
      test:
        - CMD
        - python3
        - -c
        - import pymongo; s = pymongo.MongoClient().admin.command('isMaster'); assert s['ismaster'] or s['secondary']
    deploy: {replicas: 3}

  init:
    image: lab/mongo:8
    restart: on-failure
    tmpfs: [/data/db]
    command:
      - python3
      - -c
      - |
        import pymongo, time
        first = pymongo.MongoClient('mongo-1', serverSelectionTimeoutMS=600000)
        members = [{'_id': n, 'host': f'mongo-{n}'} for n in (1, 2, 3)]
        while 'setName' not in first.admin.command('isMaster'):
            try:
                first.admin.command('replSetInitiate', {'_id': 'rs', 'members': members})
            except pymongo.errors.OperationFailure as error:
                print(error, flush=True)
                time.sleep(1)

volumes:
  data: {name: "mongo-{{.Task.Slot}}"}
