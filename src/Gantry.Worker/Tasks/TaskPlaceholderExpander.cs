using Gantry.Model.Services;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Mount = Gantry.Model.Services.Mount;

namespace Gantry.Worker.Tasks;

/// <summary>Replaces Swarm's templates in a task's spec with values of its node.</summary>
internal static class TaskPlaceholderExpander
{
    /// <exception cref="EngineException">Refused: a template is unknown. Compose files with such templates are already
    /// rejected, but <c>service update</c> may add one.</exception>
    public static async Task<ContainerSpec> FillAsync(
        AssignedTask task,
        WorkerIdentity identity,
        IEngine engine,
        CancellationToken ct
    )
    {
        var spec = task.Container;
        var texts = GetExpandableTexts(spec).Where(t => t.Contains("{{", StringComparison.Ordinal)).ToList();
        if (texts.Count == 0)
            return spec;
        foreach (var text in texts)
        {
            if (SwarmPlaceholderExpander.FindFirstUnknown(text) is { } unknown)
                throw EngineException.CreateRefused(
                    null,
                    new EngineCallDescription("create the container"),
                    $"unknown template '{unknown}'"
                );
        }

        var values = await GetValuesAsync(task, identity, engine, ct);
        var hostname = spec.Hostname is { } template ? SwarmPlaceholderExpander.Expand(template, values) : null;
        if (hostname?.Length > ContainerSpec.MaxHostnameLength)
            throw EngineException.CreateRefused(
                null,
                new EngineCallDescription("create the container"),
                $"its hostname {hostname} has {hostname.Length} characters, but Linux allows at most {ContainerSpec.MaxHostnameLength}"
            );
        return spec with
        {
            Hostname = hostname,
            Environment = spec.Environment.ToDictionary(
                e => e.Key,
                e => SwarmPlaceholderExpander.Expand(e.Value, values)
            ),
            Mounts =
            [
                .. spec.Mounts.Select(m =>
                    IsFilled(m) ? m with { Source = SwarmPlaceholderExpander.Expand(m.Source ?? "", values) } : m
                ),
            ],
        };
    }

    private static IEnumerable<string> GetExpandableTexts(ContainerSpec spec) =>
        spec
            .Environment.Values.Append(spec.Hostname ?? "")
            .Concat(spec.Mounts.Where(IsFilled).Select(m => m.Source ?? ""));

    // The manager has expanded the names of volumes.
    private static bool IsFilled(Mount mount) => mount is { Type: MountType.Bind, Source: not null };

    /// <returns>The values of <see cref="SwarmPlaceholderExpander.Fields"/>.</returns>
    public static async Task<IReadOnlyDictionary<string, string>> GetValuesAsync(
        AssignedTask task,
        WorkerIdentity identity,
        IEngine engine,
        CancellationToken ct
    )
    {
        var info = await engine.GetInfoAsync(ct);
        return new Dictionary<string, string>(
            AssignedTask.GetPlaceholders(
                task.Id,
                task.Slot,
                task.ServiceId,
                task.Stack,
                task.Service,
                identity.Id,
                identity.Name
            )
        )
        {
            [SwarmPlaceholderExpander.NodeOs] = info.OsType ?? "",
            [SwarmPlaceholderExpander.NodeArchitecture] = info.Architecture ?? "",
        };
    }
}
