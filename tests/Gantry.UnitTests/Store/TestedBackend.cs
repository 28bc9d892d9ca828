using Gantry.Store;
using Gantry.Store.Etcd;
using Gantry.Store.Memory;
using Gantry.Store.Sqlite;
using Gantry.Testing;

namespace Gantry.UnitTests.Store;

/// <summary>A backend that a contract is run on. What was written is there again when it is opened again.</summary>
public sealed class TestedBackend : IDisposable
{
    private readonly Func<IStateBackend> _open;
    private readonly IDisposable? _retained;

    private TestedBackend(Func<IStateBackend> open, IDisposable? retained) => (_open, _retained) = (open, retained);

    public static TestedBackend Memory()
    {
        var backend = new MemoryBackend();
        return new TestedBackend(() => backend, retained: null);
    }

    public static TestedBackend Sqlite()
    {
        var folder = new TemporaryFolder();
        return new TestedBackend(() => new SqliteBackend(folder.File("gantry.db")), folder);
    }

    public static TestedBackend Etcd(EtcdCluster etcd)
    {
        var settings = etcd.CreateSettings();
        return new TestedBackend(() => new EtcdBackend(settings, TimeProvider.System), retained: null);
    }

    public void Dispose() => _retained?.Dispose();

    internal IStateBackend Open() => _open();
}
