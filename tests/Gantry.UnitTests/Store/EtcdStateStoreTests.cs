using Gantry.Testing;

namespace Gantry.UnitTests.Store;

public sealed class EtcdStateStoreTests(EtcdCluster etcd)
    : StateStoreContract(TestedBackend.Etcd(etcd)),
        IClassFixture<EtcdCluster>;
