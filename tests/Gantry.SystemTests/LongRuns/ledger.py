"""ledger.py STORE write: writes numbers for ever, and notes each that the store has acknowledged.
ledger.py STORE check: prints the noted numbers that the store lacks."""
import os, random, subprocess, sys, time
import pika, pymongo, pymysql, redis

PASSWORD = os.environ['STORE_PASSWORD']


def open_etcd():
    def run(*words):
        return subprocess.check_output(['etcdctl', '--endpoints=etcd1:2379,etcd2:2379,etcd3:2379', *words], text=True)
    return lambda n: run('put', n, n), lambda: run('get', '--prefix', '').split()


def open_galera():
    cursor = pymysql.connect(host='galera', user='app', password=PASSWORD, database='app', autocommit=True, read_timeout=10).cursor()
    cursor.execute('CREATE TABLE IF NOT EXISTS ledger (n CHAR(20) PRIMARY KEY)')
    cursor.execute('SET wsrep_sync_wait = 1')

    def read():
        cursor.execute('SELECT n FROM ledger')
        return [row[0] for row in cursor]
    return lambda n: cursor.execute('INSERT INTO ledger VALUES (%s)', n), read


def open_mongo():
    rows = pymongo.MongoClient('mongodb://mongo-1,mongo-2,mongo-3/?replicaSet=rs&w=majority&socketTimeoutMS=10000').app.ledger
    return lambda n: rows.insert_one({'_id': n}), lambda: rows.distinct('_id')


def open_redis():
    cluster = redis.RedisCluster(f'redis-{random.randint(1, 3)}', decode_responses=True, socket_timeout=3)
    return lambda n: cluster.set(n, n), lambda: cluster.keys(target_nodes=cluster.PRIMARIES)


def open_rabbitmq():
    channel = pika.BlockingConnection(pika.URLParameters(f'amqp://app:{PASSWORD}@rabbitmq/?heartbeat=5')).channel()
    count = channel.queue_declare('ledger', durable=True, arguments={'x-queue-type': 'quorum'}).method.message_count
    channel.confirm_delivery()
    return (lambda n: channel.basic_publish('', 'ledger', n, mandatory=True),
            lambda: [channel.basic_get('ledger', auto_ack=True)[2].decode() for _ in range(count)])


def write_for_ever(connect):
    while True:
        try:
            write, _ = connect()
            while True:
                number = str(time.time_ns())
                write(number)
                with open('/ledger/acknowledged', 'a') as file:
                    print(number, file=file)
                time.sleep(0.2)
        except Exception as error:
            print(repr(error), flush=True)
            time.sleep(0.5)


connect = globals()[f'open_{sys.argv[1]}']
if sys.argv[2] == 'write':
    write_for_ever(connect)
acknowledged = set(open('/ledger/acknowledged').read().split())
print(*acknowledged - set(connect()[1]()))
