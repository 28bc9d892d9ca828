using System.Diagnostics;
using Gantry.Host.Processes;
using Gantry.Host.Restic;

namespace Gantry.Testing;

/// <summary>The real restic, as a user runs it without Gantry.</summary>
internal sealed record Restic(string Repository, string Password)
{
    private static readonly Task<string?> Program = new ResticProgram("", TimeProvider.System).FindAsync(
        CancellationToken.None
    );

    public static async Task SkipIfMissingAsync() =>
        Assert.SkipWhen(await Program is null, "No restic 0.18 in PATH: run ./dev install test.");

    public async Task<ProcessStartInfo> CreateStartAsync(params string[] arguments) =>
        new((await Program)!, ["--no-cache", "--repo", Repository, .. arguments])
        {
            Environment = { ["RESTIC_PASSWORD"] = Password },
        };

    public async Task<ProcessResult> RunAsync(params string[] arguments) =>
        await ChildProcess.RunAsync(
            await CreateStartAsync(arguments),
            Stream.Null,
            TimeSpan.FromMinutes(2),
            TimeProvider.System,
            TestContext.Current.CancellationToken
        );
}
