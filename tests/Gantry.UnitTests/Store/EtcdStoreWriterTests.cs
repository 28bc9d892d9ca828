using Gantry.Testing;

namespace Gantry.UnitTests.Store;

public sealed class EtcdStoreWriterTests(EtcdCluster etcd)
    : StoreWriterContract(TestedBackend.Etcd(etcd)),
        IClassFixture<EtcdCluster>;
