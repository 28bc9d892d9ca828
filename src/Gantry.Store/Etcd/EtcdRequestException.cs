namespace Gantry.Store.Etcd;

/// <summary>A request to etcd has failed.</summary>
internal sealed class EtcdRequestException(string message, Exception inner)
    : StoreUnavailableException(StoreFailureReason.Io, message, inner)
{
    /// <summary>Whether etcd has answered, with an error that a retry would not change.</summary>
    public bool IsRefused { get; init; }

    /// <summary>Whether an attempt got no answer: etcd may have applied it, or may still do so.</summary>
    public bool MayStillArrive { get; init; }
}
