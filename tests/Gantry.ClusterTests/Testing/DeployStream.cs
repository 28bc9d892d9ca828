using System.Globalization;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;

namespace Gantry.ClusterTests.Testing;

/// <summary>
/// A client that deploys and removes without end and remembers what was acknowledged. One change is under way at a
/// time, so after a crash the truth is what was acknowledged last, or the one change that was asked for after it. Some
/// versions cannot start, so that the server also dies while it rolls one back; the truth is then a version from before
/// that can.
/// </summary>
internal sealed class DeployStream(ServerApi api)
{
    private const string Broken = "broken-";

    private static readonly string Moving = RandomStack.Named("moving");
    private static readonly string Passing = RandomStack.Named("passing");

    // Long enough for most changes to be carried out, so that every step comes to pass; short enough to interrupt some.
    private static readonly TimeSpan[] Pauses =
    [
        TimeSpan.FromMilliseconds(50),
        TimeSpan.FromMilliseconds(400),
        TimeSpan.FromMilliseconds(900),
    ];

    private readonly List<string> _words = [];
    private readonly HashSet<string> _working = [];
    private int _count;
    private Claim _moving = new(null, null);
    private Claim _passing = new(null, null);

    /// <summary>How many changes the server said yes to.</summary>
    public int Acknowledged { get; private set; }

    public string Words => string.Join("; ", _words.TakeLast(6));

    /// <summary>Changes one thing after the other until the server is dead.</summary>
    public async Task RunUntilAsync(Func<bool> isDead, CancellationToken ct)
    {
        while (!isDead())
        {
            var number = ++_count;
            if (number % 4 == 3)
                _passing = await TryAsync(Passing, _passing, $"{number}", ct);
            else if (number % 4 == 1 && _passing.Acknowledged is not null)
                _passing = await TryAsync(Passing, _passing, null, ct);
            else
                _moving = await TryAsync(
                    Moving,
                    _moving,
                    number % 4 == 2 && await HasWorkedAsync(ct) ? $"{Broken}{number}" : $"{number}",
                    ct
                );
            await Task.Delay(Pauses[number % Pauses.Length], TimeProvider.System, ct);
        }
    }

    /// <summary>
    /// True when what was acknowledged last (or what was asked for after it) runs, is in service, and is all that there
    /// is.
    /// </summary>
    public async Task<bool> IsKeptAsync(ServerProcess server, CancellationToken ct) =>
        await IsOnRecordAsync(server, _moving, ct)
        && await IsKeptAsync(server, Moving, _moving, claim => _moving = claim, ct)
        && await IsKeptAsync(server, Passing, _passing, claim => _passing = claim, ct);

    private async Task<bool> IsKeptAsync(
        ServerProcess server,
        string stack,
        Claim claim,
        Action<Claim> settle,
        CancellationToken ct
    )
    {
        var running = await server.Cluster.RunningAsync(stack, ct);
        var isKnown = (await server.Api.StacksAsync(ct)).Items.Any(s => s.Name == stack);
        if (!isKnown)
        {
            if (!claim.Allows(null) || running.Count > 0)
                return false;
            settle(new Claim(null, null));
            return true;
        }

        var services = await server.Api.ServicesAsync(stack, ct);
        var requested = services.Count == 1 ? services[0].Spec.Container.Environment.GetValueOrDefault("TAG") : null;
        if (
            requested is null
            || !IsAllowed(claim, requested)
            || !await server.IsInServiceAsync(stack, ct)
            || running.Count != services[0].Wanted
        )
            return false;
        foreach (var container in running)
        {
            if (!((await server.Cluster.InspectAsync(container.Id, ct)).Config.Env ?? []).Contains($"TAG={requested}"))
                return false;
        }

        settle(new Claim(requested, null));
        return true;
    }

    private bool IsAllowed(Claim claim, string tag) =>
        claim.Allows(tag) || (claim.MayBeRolledBack && _working.Contains(tag));

    /// <summary>
    /// A version that cannot start, and after which nothing was asked for, must be on record as that.
    /// </summary>
    private static async Task<bool> IsOnRecordAsync(ServerProcess server, Claim claim, CancellationToken ct) =>
        claim is not { Unanswered: null, Deployment: { } id }
        || !IsBroken(claim.Acknowledged)
        || (await server.Api.DeploymentAsync(id, ct)).State == DeploymentState.Failed;

    private static bool IsBroken(string? tag) => tag?.StartsWith(Broken, StringComparison.Ordinal) is true;

    /// <summary>Whether there is a version to return to.</summary>
    private async Task<bool> HasWorkedAsync(CancellationToken ct)
    {
        try
        {
            return await api.ServicesAsync(Moving, ct) is [{ InService: 2 }];
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private async Task<Claim> TryAsync(string stack, Claim claim, string? tag, CancellationToken ct)
    {
        if (tag is not null && !IsBroken(tag))
            _working.Add(tag);
        try
        {
            var result = tag is null
                ? await api.TryRemoveAsync(stack, ct)
                : await api.TryDeployAsync(stack, BuildCompose(tag), ct);
            _words.Add(
                string.Create(CultureInfo.InvariantCulture, $"{stack} {tag ?? "removed"}: {(int)result.Status}")
            );
            Assert.True(
                result.IsAccepted || result.Status == System.Net.HttpStatusCode.NotFound,
                $"{stack} {tag}: {ServerApi.Describe(result.Problem)}"
            );
            if (result.IsAccepted)
                Acknowledged++;
            return new Claim(tag, null) { Deployment = result.Change?.DeploymentId };
        }
        catch (HttpRequestException)
        {
            // Dead, or not alive yet: whether the change was made nobody can tell.
            _words.Add($"{stack} {tag ?? "removed"}: no answer");
            return claim.OrPerhaps(tag);
        }
    }

    private static string BuildCompose(string tag)
    {
        var compose = Composes.Sleeper(replicas: 2, tag);
        return IsBroken(tag) ? compose.Replace("3600", "no-number", StringComparison.Ordinal) : compose;
    }

    /// <param name="Acknowledged">The tag that was deployed; null is removed, or never deployed.</param>
    /// <param name="Unanswered">Asked for since, in any of which the server may have died.</param>
    private sealed record Claim(string? Acknowledged, IReadOnlyList<string?>? Unanswered)
    {
        /// <summary>That of the acknowledged change.</summary>
        public DeploymentId? Deployment { get; init; }

        public bool MayBeRolledBack => IsBroken(Acknowledged) || (Unanswered?.Any(IsBroken) ?? false);

        public bool Allows(string? tag) =>
            !IsBroken(tag) && (tag == Acknowledged || (Unanswered?.Contains(tag) ?? false));

        public Claim OrPerhaps(string? tag) => this with { Unanswered = [.. Unanswered ?? [], tag] };
    }
}
