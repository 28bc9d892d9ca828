using System.Collections.Concurrent;

namespace Gantry.Store.Etcd;

/// <summary>
/// Finds the members of a user's etcd that are older than 3.5. After a stall of its leader's disk, 3.4 revokes leases that
/// are still being renewed, and a member that returns unseats its leader.
/// </summary>
internal sealed class EtcdVersionProbe(EtcdSettings settings, TimeProvider time)
{
    public const string Fix = "Upgrade each member to etcd 3.5.";

    private static readonly Version Oldest = new(3, 5);

    private readonly ConcurrentDictionary<Uri, Version> _versions = new();

    /// <summary>Which members are too old, for display; null if none is known to be.</summary>
    public string? Problem
    {
        get
        {
            var outdated = _versions
                .Where(member => member.Value < Oldest)
                .Select(member => $"{member.Key.Authority} runs etcd {member.Value}")
                .Order(StringComparer.Ordinal)
                .ToList();
            return outdated.Count == 0
                ? null
                : $"{string.Join(", ", outdated)}. Before 3.5, a slow disk or the restart of a member can depose the leading manager.";
        }
    }

    /// <summary>Asks all members. One that does not answer keeps its last known version.</summary>
    public Task RefreshAsync(CancellationToken ct) =>
        Task.WhenAll(settings.Endpoints.Select(endpoint => RefreshAsync(endpoint, ct)));

    private async Task RefreshAsync(Uri endpoint, CancellationToken ct)
    {
        using var connection = new EtcdConnection(settings with { Endpoints = [endpoint] }, time);
        try
        {
            var status = await new EtcdAdminClient(connection).GetStatusAsync(ct);
            if (Version.TryParse(status.Version.Split('-')[0], out var version))
                _versions[endpoint] = version;
        }
        catch (EtcdRequestException)
        {
            // The store reports an etcd that cannot be reached.
        }
    }
}
