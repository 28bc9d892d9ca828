using System.CommandLine;
using System.Text.Json;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Ids;

namespace Gantry.Cli.Commands;

/// <summary>
/// Fetches names for completion, from a cache that is at most 2 seconds old or from the server within 250 ms.
/// Completion must never take longer, so every failure gives an empty list.
/// </summary>
internal sealed class CompletionNameCache(CliEnvironment environment, ParseResult parseResult)
{
    private static readonly TimeSpan CacheLifetime = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMilliseconds(250);

    // Resolved on first use, so that the names of contexts are completed even if the current context is invalid.
    private ApiClientConfiguration Target =>
        field ??= ApiClientConfigurationResolver.Resolve(
            parseResult.GetValue<string?>("--host"),
            parseResult.GetValue<string?>("--context"),
            environment.Variable
        );

    public async Task FetchAsync(CompletionNameProvider names, CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(RequestTimeout, environment.Time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            var sources = names.Requested.ToList();
            var lists = await Task.WhenAll(sources.Select(source => GetNamesAsync(source, linkedCts.Token)));
            foreach (var (source, list) in sources.Zip(lists))
                names.SetNames(source, list);
        }
        catch (Exception ex)
            when (ex is CliException or OperationCanceledException or IOException or UnauthorizedAccessException)
        {
            // No names are better than a late completion or an error in the prompt.
        }
    }

    private List<string> ListContexts() =>
        [.. CliContextFile.FromEnvironment(environment.Variable).Load().Contexts.Select(c => c.Name)];

    private async Task<IReadOnlyList<string>> GetNamesAsync(CompletionSource source, CancellationToken ct)
    {
        if (source == CompletionSource.Contexts)
            return ListContexts();

        var path = GetCachePath(source);
        var age = environment.Time.GetUtcNow() - File.GetLastWriteTimeUtc(path);
        if (age < CacheLifetime && age > -CacheLifetime && File.Exists(path))
            return await File.ReadAllLinesAsync(path, ct);

        var names = await FetchNamesAsync(new ApiClient(Target, environment.Time), source, ct);
        PrivateFolder.Create(Path.GetDirectoryName(path)!);
        var draft = $"{path}.{Environment.ProcessId}";
        await File.WriteAllLinesAsync(draft, names, ct);
        File.SetLastWriteTimeUtc(draft, environment.Time.GetUtcNow().UtcDateTime);
        File.Move(draft, path, overwrite: true);
        return names;
    }

    private string GetCachePath(CompletionSource source)
    {
        var folder = environment.Variable("XDG_CACHE_HOME") is { Length: > 0 } configured
            ? configured
            : Path.Combine(environment.Variable("HOME") ?? Path.GetTempPath(), ".cache");
        return Path.Combine(
            folder,
            "gantry",
            $"names-{StableHash.ComputeSha256Hex($"{Target} {source.List?.Path}")[..16]}"
        );
    }

    // Only one field of each item is needed. Initializing JSON for the full records takes longer than a completion may.
    private static async Task<IReadOnlyList<string>> FetchNamesAsync(
        ApiClient api,
        CompletionSource source,
        CancellationToken ct
    )
    {
        try
        {
            using var list = JsonDocument.Parse(await api.GetBytesAsync(source.List!, ct));
            return
            [
                .. list
                    .RootElement.GetProperty("items")
                    .EnumerateArray()
                    .Select(item => item.GetProperty(source.Member).ToString())
                    .Select(name => name[..Math.Min(name.Length, source.MaxLength)]),
            ];
        }
        catch (Exception ex) when (ex is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new CliException(
                ExitCode.Error,
                $"Cannot read the server's list {source.List?.Path}: {ex.Message}",
                cause: ex
            );
        }
    }
}
