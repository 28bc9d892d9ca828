using Gantry.Testing;

namespace Gantry.UnitTests.Manager.State;

public sealed class EtcdStoreWriterTests(EtcdCluster etcd)
    : StoreWriterContract(TestedBackend.Etcd(etcd)),
        IClassFixture<EtcdCluster>;
