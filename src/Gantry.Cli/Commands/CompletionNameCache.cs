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

    public async Task FetchAsync(CompletionNameProvider names, CancellationToken ct)
    {
        using var timeoutCts = new CancellationTokenSource(RequestTimeout, environment.Time);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(ct, timeoutCts.Token);
        try
        {
            foreach (var kind in names.Wanted.ToList())
                names.SetNames(
                    kind,
                    kind == CompletionNameKind.Context ? ListContexts() : await GetCachedAsync(kind, linkedCts.Token)
                );
        }
        catch (Exception ex)
            when (ex is CliException or OperationCanceledException or IOException or UnauthorizedAccessException)
        {
            // No names are better than a late completion or an error in the prompt.
        }
    }

    private List<string> ListContexts() =>
        [.. CliContextFile.FromEnvironment(environment.Variable).Load().Contexts.Select(c => c.Name)];

    private async Task<IReadOnlyList<string>> GetCachedAsync(CompletionNameKind kind, CancellationToken ct)
    {
        var target = ApiClientConfigurationResolver.Resolve(
            parseResult.GetValue<string?>("--host"),
            parseResult.GetValue<string?>("--context"),
            environment.Variable
        );
        var path = GetCachePath(target, kind);
        var age = environment.Time.GetUtcNow() - File.GetLastWriteTimeUtc(path);
        if (age < CacheLifetime && age > -CacheLifetime && File.Exists(path))
            return await File.ReadAllLinesAsync(path, ct);

        var names = await FetchAsync(new ApiClient(target, environment.Time), kind, ct);
        Directory.CreateDirectory(
            Path.GetDirectoryName(path)!,
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        );
        var draft = $"{path}.{Environment.ProcessId}";
        await File.WriteAllLinesAsync(draft, names, ct);
        File.SetLastWriteTimeUtc(draft, environment.Time.GetUtcNow().UtcDateTime);
        File.Move(draft, path, overwrite: true);
        return names;
    }

    private string GetCachePath(ApiClientConfiguration target, CompletionNameKind kind)
    {
        var folder = environment.Variable("XDG_CACHE_HOME") is { Length: > 0 } configured
            ? configured
            : Path.Combine(environment.Variable("HOME") ?? Path.GetTempPath(), ".cache");
        return Path.Combine(folder, "gantry", $"names-{StableHash.ComputeSha256Hex($"{target} {kind}")[..16]}");
    }

    private static async Task<IReadOnlyList<string>> FetchAsync(
        ApiClient api,
        CompletionNameKind kind,
        CancellationToken ct
    ) =>
        kind switch
        {
            CompletionNameKind.Stack => await FetchNamesAsync(api, "stacks", "name", ct),
            CompletionNameKind.Service => await FetchNamesAsync(api, "services", "fullName", ct),
            CompletionNameKind.Task => await FetchNamesAsync(api, "tasks", "name", ct),
            CompletionNameKind.ServiceOrTask => await FetchAllAsync(
                api,
                [CompletionNameKind.Service, CompletionNameKind.Task],
                ct
            ),
            CompletionNameKind.StackServiceOrTask => await FetchAllAsync(
                api,
                [CompletionNameKind.Stack, CompletionNameKind.Service, CompletionNameKind.Task],
                ct
            ),
            CompletionNameKind.Node => await FetchNamesAsync(api, "nodes", "name", ct),
            CompletionNameKind.Deployment =>
            [
                .. (await FetchNamesAsync(api, "deployments", "id", ct)).Select(id =>
                    id[..Math.Min(id.Length, RandomId.ShownLength)]
                ),
            ],
            CompletionNameKind.Registry => await FetchNamesAsync(api, "registries", "host", ct),
            CompletionNameKind.Volume => await FetchNamesAsync(api, "volumes", "name", ct),
            CompletionNameKind.Network => await FetchNamesAsync(api, "networks", "name", ct),
            CompletionNameKind.Certificate => await FetchNamesAsync(api, "certificates", "name", ct),
            CompletionNameKind.User => await FetchNamesAsync(api, "users", "name", ct),
            CompletionNameKind.Group => await FetchNamesAsync(api, "groups", "name", ct),
            CompletionNameKind.Context => [],
            _ => throw new InvalidOperationException($"Shell completion does not support {kind}."),
        };

    private static async Task<IReadOnlyList<string>> FetchAllAsync(
        ApiClient api,
        IEnumerable<CompletionNameKind> kinds,
        CancellationToken ct
    ) => [.. (await Task.WhenAll(kinds.Select(kind => FetchAsync(api, kind, ct)))).SelectMany(names => names)];

    // Only one field of each item is needed. Initializing JSON for the full records takes longer than a completion may.
    private static async Task<IReadOnlyList<string>> FetchNamesAsync(
        ApiClient api,
        string kind,
        string member,
        CancellationToken ct
    )
    {
        try
        {
            using var list = JsonDocument.Parse(await api.GetBytesAsync(ApiPathBuilder.Build(kind), ct));
            return
            [
                .. list
                    .RootElement.GetProperty("items")
                    .EnumerateArray()
                    .Select(item => item.GetProperty(member).GetString() ?? ""),
            ];
        }
        catch (Exception ex) when (ex is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            throw new CliException(ExitCode.Error, $"Cannot read the server's list of {kind}: {ex.Message}", cause: ex);
        }
    }
}

/// <summary>Kinds of names that can be completed.</summary>
internal enum CompletionNameKind
{
    Stack,
    Service,
    Task,
    ServiceOrTask,
    StackServiceOrTask,
    Node,
    Deployment,
    Context,
    Registry,
    Volume,
    Network,
    Certificate,
    User,
    Group,
}
