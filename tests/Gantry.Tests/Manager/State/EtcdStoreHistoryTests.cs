using Gantry.ClusterTests.Testing;

namespace Gantry.Tests.Manager.State;

public sealed class EtcdStoreHistoryTests(EtcdCluster etcd)
    : StoreHistoryContract(TestedBackend.Etcd(etcd)),
        IClassFixture<EtcdCluster>;
