using Gantry.ClusterTests.Testing;

namespace Gantry.Tests.Manager.State;

public sealed class EtcdStateStoreTests(EtcdCluster etcd)
    : StateStoreContract(TestedBackend.Etcd(etcd)),
        IClassFixture<EtcdCluster>;
