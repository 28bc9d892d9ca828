using Gantry.Model.Managers;
using Gantry.Wire;

namespace Gantry.Worker.Session.Https;

/// <summary>Finds the leading manager. It asks all managers at once, so that a dead one costs no time.</summary>
internal static class LeaderLocator
{
    private const int MaxAddressBytes = 512;

    /// <returns>The leader's address; null if no manager knows one.</returns>
    public static async Task<string?> FindAsync(
        IEnumerable<string> addresses,
        NodeCredentials credentials,
        ManagerDialer dialer,
        CancellationToken ct
    )
    {
        using var search = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var answers = await Task.WhenAll(addresses.Select(AskAsync));
        ct.ThrowIfCancellationRequested();
        return answers.OfType<string>().FirstOrDefault();

        async Task<string?> AskAsync(string address)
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
                await search.CancelAsync();
                return leader.Length > 0 ? leader : address;
            }
            catch (Exception ex) when (ex is WorkerConnectionException or IOException or OperationCanceledException)
            {
                return null;
            }
        }
    }
}
