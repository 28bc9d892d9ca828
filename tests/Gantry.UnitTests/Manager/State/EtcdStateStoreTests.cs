using Gantry.Testing;

namespace Gantry.UnitTests.Manager.State;

public sealed class EtcdStateStoreTests(EtcdCluster etcd)
    : StateStoreContract(TestedBackend.Etcd(etcd)),
        IClassFixture<EtcdCluster>;
