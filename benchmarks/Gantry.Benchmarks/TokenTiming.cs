using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Users;
using Gantry.Manager.State;
using Gantry.Manager.State.Memory;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Users;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.Benchmarks;

/// <summary>Measures whether the time to reject a token reveals how much of it matched (S07).</summary>
internal static class TokenTiming
{
    private const int Guesses = 20_000;

    public static Benchmark Benchmark { get; } =
        new("token-timing", "whether the time to reject a token depends on how much of it matched", RunAsync);

    private static async Task<IReadOnlyList<Figure>> RunAsync(BenchmarkRun run, CancellationToken ct)
    {
        var (ids, actor) = (IdGenerator.CreateSeeded(1), new Actor("bench"));
        await using var store = await StateStore.OpenAsync(
            new MemoryBackend(),
            ids,
            run.Time,
            NullLogger<StateStore>.Instance,
            ct
        );
        var user = new PutUserRequest([new RoleGrant(Role.Viewer)]);
        await new UserOperations(store, run.Time).StoreAsync("ann", user, default, new RequestContext(actor), ct);
        var credentials = new CredentialOperations(store, new DataKeyCipher(new byte[32]), ids, run.Time);
        var request = new CreateCredentialRequest(CredentialKind.Token, "laptop");
        var (_, token) = await credentials.CreateAsync("ann", request, new RequestContext(actor), ct);

        var percent = 100 * Math.Abs(MeasureCorrelation(credentials, token, run.Time));
        return [new Figure("correlation of matched length and rejection time", percent, "%", Target.AtMost(5))];
    }

    private static double MeasureCorrelation(
        CredentialOperations credentials,
        EncodedCredential token,
        TimeProvider time
    )
    {
        var (random, secret) = (new Random(7), token.Secret);
        var lengths = Enumerable.Range(0, Guesses).Select(_ => random.Next(secret.Length)).ToList();
        var guesses = lengths.ConvertAll(length =>
            token with
            {
                Secret = secret[..length].PadRight(secret.Length, 'x'),
            }
        );
        var times = guesses.ConvertAll(guess =>
        {
            var start = time.GetTimestamp();
            credentials.Authenticate(guess);
            return time.GetTimestamp() - start;
        });

        // Compare ranks, so that a pause of the machine counts no more than any other slow answer.
        var fastestFirst = Enumerable.Range(0, Guesses).OrderBy(i => times[i]);
        return Correlate([.. fastestFirst.Select(i => lengths[i])], [.. Enumerable.Range(0, Guesses)]);
    }

    private static double Correlate(double[] a, double[] b)
    {
        var (meanA, meanB) = (a.Average(), b.Average());
        var together = a.Zip(b, (x, y) => (x - meanA) * (y - meanB)).Sum();
        return together / Math.Sqrt(a.Sum(x => (x - meanA) * (x - meanA)) * b.Sum(y => (y - meanB) * (y - meanB)));
    }
}
