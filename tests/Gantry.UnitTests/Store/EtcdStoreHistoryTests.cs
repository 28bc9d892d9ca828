using Gantry.Testing;

namespace Gantry.UnitTests.Store;

public sealed class EtcdStoreHistoryTests(EtcdCluster etcd)
    : StoreHistoryContract(TestedBackend.Etcd(etcd)),
        IClassFixture<EtcdCluster>;
