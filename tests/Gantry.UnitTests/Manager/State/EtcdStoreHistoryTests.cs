using Gantry.Testing;

namespace Gantry.UnitTests.Manager.State;

public sealed class EtcdStoreHistoryTests(EtcdCluster etcd)
    : StoreHistoryContract(TestedBackend.Etcd(etcd)),
        IClassFixture<EtcdCluster>;
