using Gantry.Model.Services;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Microsoft.Extensions.Logging;

namespace Gantry.Worker.Tasks;

/// <summary>Creates a container of a task and connects it to its networks. Idempotent.</summary>
internal sealed partial class ContainerCreator(TaskRunnerContext context, ILogger log)
{
    /// <param name="image">The name or ID of the image on this node.</param>
    /// <returns>The container's id, and the engine's warnings about settings that it ignores.</returns>
    /// <exception cref="EngineException">The container cannot be created; the message says why.</exception>
    public async Task<(string Id, IReadOnlyList<string> Warnings)> CreateAsync(
        AssignedTask task,
        string name,
        string image,
        Dictionary<string, string> labels,
        CancellationToken ct
    )
    {
        var reserved = context
            .Runners.Current.SelectMany(runner => runner.ReservedAddresses)
            .ToLookup(a => a.Network, a => a.Address);
        var networks = await context.Networks.AssignAddressesAsync(task, reserved, ct);
        task = task with { Container = task.Container with { Networks = networks } };
        if (
            await context.FindOpenFileLimitAsync(ct) is { } limit
            && task.Container.Ulimits.All(own => own.Name != EngineHostSettings.OpenFiles)
        )
            task = task with
            {
                Container = task.Container with
                {
                    Ulimits = [.. task.Container.Ulimits, new(EngineHostSettings.OpenFiles, limit, limit)],
                },
            };
        var body = ContainerCreateRequestBuilder.Build(task, context.ClusterId, image, GetResolvers(task)) with
        {
            Labels = labels,
        };
        string id;
        IReadOnlyList<string> warnings = [];
        try
        {
            var created = await context.Engine.Containers.CreateAsync(name, body, platform: null, ct);
            id = created.Id;
            warnings = [.. created.Warnings, .. await ListIgnoredSettingsAsync(task, ct)];
            foreach (var warning in warnings)
                LogWarned(name, warning);
        }
        catch (EngineException ex) when (ex.IsConflict)
        {
            id = await AdoptAsync(task, name, ex, ct);
        }

        // Engines before API 1.44 accept only one network at creation. The others are connected before the start, so
        // that the process finds them all.
        foreach (var attachment in task.Container.Networks.Skip(1))
            await ConnectAsync(id, attachment, ct);
        return (id, warnings);
    }

    // The engine itself accepts these without a word.
    private async Task<string[]> ListIgnoredSettingsAsync(AssignedTask task, CancellationToken ct) =>
        task.Container.StorageOptions.Count > 0
        && EngineHostSettings.HasContainerdStore(await context.GetEngineInfoAsync(ct))
            ? ["storage_opt has no effect with the containerd image store."]
            : [];

    // The create call succeeded but its response was lost: the name belongs to our own container.
    private async Task<string> AdoptAsync(AssignedTask task, string name, EngineException taken, CancellationToken ct)
    {
        var existing = await context.Engine.Containers.InspectAsync(name, ct);
        var labels = existing.Config.Labels ?? new Dictionary<string, string>();
        var isOurs =
            labels.GetValueOrDefault(GantryObjectLabels.Cluster) == context.ClusterId
            && (
                GantryObjectLabels.FindTaskId(labels)
                ?? GantryObjectLabels.FindTaskId(labels, GantryObjectLabels.InitForTask)
            ) == task.Id;
        return isOurs ? existing.Id : throw taken;
    }

    private async Task ConnectAsync(string container, NetworkAttachment attachment, CancellationToken ct)
    {
        try
        {
            await context.Engine.Networks.ConnectAsync(
                attachment.Network,
                container,
                ContainerCreateRequestBuilder.BuildAdditionalEndpoint(attachment),
                ct
            );
        }
        catch (EngineException ex)
            when (ex.Failure == EngineFailureReason.Refused
                && ex.Reason.Contains("already exists in network", StringComparison.Ordinal)
            )
        {
            // Already done before a crash.
        }
    }

    private List<string> GetResolvers(AssignedTask task) =>
        [
            .. task
                .Container.Networks.Select(n => context.Networks.FindGateway(n.Network))
                .OfType<System.Net.IPAddress>()
                .Take(1)
                .Select(a => $"{a}"),
        ];

    // The engine accepted a setting but ignores it: a limit that this kernel does not support, for example.
    [LoggerMessage(LogLevel.Warning, "Docker created {Container} with a warning: {Warning}")]
    private partial void LogWarned(string container, string warning);
}
