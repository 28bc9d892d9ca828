using Gantry.ClusterTests.Testing;

namespace Gantry.Tests.Manager.State;

public sealed class EtcdStoreWriterTests(EtcdCluster etcd)
    : StoreWriterContract(TestedBackend.Etcd(etcd)),
        IClassFixture<EtcdCluster>;
