using Gantry.Model.Tasks;
using Gantry.Model.Threading;

namespace Gantry.Worker.Networking;

/// <summary>
/// The containers that this node's port rules route to, by address, as last applied to the kernel. Tasks report it, so
/// that an update stops an old task only once its replacement can be reached, and wait for it before they stop.
/// </summary>
internal sealed class PublishedBackendAddresses
{
    private readonly ChangeSignal _changed = new();
    private volatile IReadOnlySet<string>? _addresses;

    /// <summary>Completes at the next change.</summary>
    public Task Change => _changed.Next;

    /// <returns>
    /// Null until rules were applied for the first time: those of the previous process are still in place.
    /// </returns>
    public bool? Contains(IReadOnlyList<TaskAddress> container) =>
        _addresses is { } known ? container.Any(a => known.Contains(a.Address)) : null;

    public void Set(IReadOnlySet<string> addresses)
    {
        if (_addresses?.SetEquals(addresses) == true)
            return;
        _addresses = addresses;
        _changed.Raise();
    }
}
