# etcd as three services. The health check needs the quorum.
x-member: &member
  image: lab/etcd:3
  environment:
    ETCD_DATA_DIR: /data/etcd
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
  healthcheck: {test: [CMD, etcdctl, endpoint, health], interval: 10s}

services:
  etcd1:
    <<: *member
    command: etcd --name etcd1 --initial-advertise-peer-urls http://etcd1:2380 --advertise-client-urls http://etcd1:2379
    volumes: [data1:/data]
  etcd2:
    <<: *member
    command: etcd --name etcd2 --initial-advertise-peer-urls http://etcd2:2380 --advertise-client-urls http://etcd2:2379
    volumes: [data2:/data]
  etcd3:
    <<: *member
    command: etcd --name etcd3 --initial-advertise-peer-urls http://etcd3:2380 --advertise-client-urls http://etcd3:2379
    volumes: [data3:/data]

volumes: {data1: , data2: , data3: }
