using System.Globalization;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;

namespace Gantry.SystemTests.Testing;

/// <summary>
/// A client that continuously deploys and removes stacks and records the acknowledged changes. It sends one change at a
/// time, so after a crash the state must match the last acknowledged change or the one sent after it. Some versions
/// cannot start, so that the server also dies during rollbacks; an earlier working version must then run.
/// </summary>
internal sealed class DeployStream(ServerApi api)
{
    private const string Broken = "broken-";

    private static readonly string Moving = RandomStack.CreateName("moving");
    private static readonly string Passing = RandomStack.CreateName("passing");

    // Long enough for most changes to complete, so that every step is reached, and short enough to interrupt some.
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

    /// <summary>The number of changes that the server acknowledged.</summary>
    public int Acknowledged { get; private set; }

    public string Words => string.Join("; ", _words.TakeLast(6));

    /// <summary>Sends changes one at a time until the server dies.</summary>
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
    /// Whether the last acknowledged change, or a later unanswered one, is in service and nothing else exists.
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
        var running = await server.Cluster.GetRunningAsync(stack, ct);
        var isKnown = (await server.Api.GetStacksAsync(ct)).Items.Any(s => s.Name == stack);
        if (!isKnown)
        {
            if (!claim.Allows(null) || running.Count > 0)
                return false;
            settle(new Claim(null, null));
            return true;
        }

        var services = await server.Api.GetServicesAsync(stack, ct);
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

    /// <summary>If the last requested version cannot start, its deployment must record the failure.</summary>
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
            return await api.GetServicesAsync(Moving, ct) is [{ InService: 2 }];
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
            // The server is dead or still starting, so the change may or may not be stored.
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
    /// <param name="Unanswered">
    /// Later changes that got no response. The server may have died during any of them.
    /// </param>
    private sealed record Claim(string? Acknowledged, IReadOnlyList<string?>? Unanswered)
    {
        /// <summary>The deployment of the acknowledged change.</summary>
        public DeploymentId? Deployment { get; init; }

        public bool MayBeRolledBack => IsBroken(Acknowledged) || (Unanswered?.Any(IsBroken) ?? false);

        public bool Allows(string? tag) =>
            !IsBroken(tag) && (tag == Acknowledged || (Unanswered?.Contains(tag) ?? false));

        public Claim OrPerhaps(string? tag) => this with { Unanswered = [.. Unanswered ?? [], tag] };
    }
}
