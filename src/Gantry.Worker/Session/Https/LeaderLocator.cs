using Gantry.Model.Managers;
using Gantry.Wire;

namespace Gantry.Worker.Session.Https;

/// <summary>Finds the leading manager. It asks all managers at once, so that a dead one costs no time.</summary>
internal static class LeaderLocator
{
    private const int MaxAddressBytes = 512;

    /// <summary>How much later than a follower the leader may answer, before it counts as out of reach.</summary>
    private static readonly TimeSpan DirectTimeout = TimeSpan.FromSeconds(2);

    /// <returns>Null if no manager knows a leader.</returns>
    public static async Task<LeaderRoute?> FindAsync(
        List<string> addresses,
        NodeCredentials credentials,
        ManagerDialer dialer,
        TimeProvider time,
        CancellationToken ct
    )
    {
        var route = await AskAllAsync(addresses, credentials, dialer, time, ct);
        return route is null || addresses.Contains(route.Address)
            ? route
            : await AskAllAsync([.. addresses, route.Address], credentials, dialer, time, ct);
    }

    private static async Task<LeaderRoute?> AskAllAsync(
        List<string> addresses,
        NodeCredentials credentials,
        ManagerDialer dialer,
        TimeProvider time,
        CancellationToken ct
    )
    {
        using var timeout = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        using var search = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        var answers = await Task.WhenAll(addresses.Select(AskAsync));
        ct.ThrowIfCancellationRequested();
        return answers.OfType<LeaderRoute>().MinBy(route => route.Relay is not null);

        async Task<LeaderRoute?> AskAsync(string address)
        {
            using var connection = dialer.Connect(address, credentials);
            try
            {
                var (leader, _) = await connection.ShowAsync(
                    ManagerLinkProtocol.LeaderPath,
                    ClusterIdHeader.Cluster,
                    MaxAddressBytes,
                    search.Token
                );
                if (leader.Length == 0)
                {
                    await search.CancelAsync();
                    return new LeaderRoute(address);
                }

                // A follower gets its answer from the leader, so it can reach that.
                timeout.CancelAfter(DirectTimeout);
                return new LeaderRoute(leader, Relay: address);
            }
            catch (Exception ex) when (ex is WorkerConnectionException or IOException or OperationCanceledException)
            {
                return null;
            }
        }
    }
}
