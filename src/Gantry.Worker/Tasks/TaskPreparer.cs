using Gantry.Host.Processes;
using Gantry.Model.Images;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes;
using Microsoft.Extensions.Logging;
using Mount = Gantry.Model.Services.Mount;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Prepares an assigned task up to a created but not started container. Idempotent: the container's name tells whether
/// it was already created.
/// </summary>
internal sealed class TaskPreparer(TaskRunnerContext context, ILogger log)
{
    /// <param name="progress">Called with the current step, for display.</param>
    /// <param name="onWaiting">Called with the volume that the task waits for, for display.</param>
    /// <exception cref="EngineException">The container cannot be created; the message says why.</exception>
    public async Task<PreparedContainer> RunAsync(
        AssignedTask task,
        Action<string> progress,
        Action<string> onWaiting,
        CancellationToken ct
    )
    {
        EnsurePrivilegesGranted(task);
        foreach (var attachment in task.Container.Networks)
            await context.Networks.EnsureAsync(
                attachment.Network,
                mustBePlain: task.PlainNetworks?.Contains(attachment.Network) is true,
                ct
            );

        foreach (var volume in task.Container.GetVolumeNames())
            await context.Volumes.EnsureAsync(
                volume,
                mustBePlain: task.PlainVolumes?.Any(name => VolumeNameTemplate.Matches(name, volume)) is true,
                onWaiting,
                ct
            );

        task = task with
        {
            Container = await TaskPlaceholderExpander.FillAsync(task, context.Self, context.Engine, ct),
        };
        task = task with { Container = await context.ProjectMounts.PrepareAsync(task, ct) };
        task = task with { Container = await context.Files.MountAsync(task, context.Self, context.Engine, ct) };
        if (task.HostContainer is { } host)
            task = task with
            {
                Container = task.Container with
                {
                    Namespaces = task.Container.Namespaces?.WithHostContainer(host),
                    VolumesFrom = ResolveVolumesFrom(task.Container, host),
                },
            };
        try
        {
            return await CreateContainerAsync(task, progress, onWaiting, ct);
        }
        catch (EngineException ex) when (ex.IsNotFound && ex.Reason.Contains("No such image", StringComparison.Ordinal))
        {
            // Somebody removed the image after it was checked. Try once more, which pulls it.
            return await CreateContainerAsync(task, progress, onWaiting, ct);
        }
    }

    // The manager checks this on deploy. Check again, so that a service changed by a bug or directly in the store
    // cannot gain root on this node.
    private static void EnsurePrivilegesGranted(AssignedTask task)
    {
        if (
            task.GrantedAccess is { } granted
            && HostPrivilegeDetector.Detect(task.Container).Where(p => !granted.Contains(p.Description)).ToList()
                is { Count: > 0 } fields
        )
            throw EngineException.CreateRefused(
                null,
                new EngineCallDescription("create the container"),
                $"it needs access to the node that no user with the role operator has allowed: {Privilege.Format(fields)}. Ask a user with this role to deploy the stack again"
            );
    }

    private static string? ResolveVolumesFrom(ContainerSpec spec, string host) =>
        spec.VolumesFrom is null ? null
        : spec.VolumesFrom.EndsWith(":ro", StringComparison.Ordinal) ? $"{host}:ro"
        : host;

    private async Task<PreparedContainer> CreateContainerAsync(
        AssignedTask task,
        Action<string> progress,
        Action<string> onWaiting,
        CancellationToken ct
    )
    {
        var image = await context.Images.EnsureAsync(
            task.Image,
            task.Container,
            progress,
            ct,
            task.ImageContent,
            new ImageOwner(task.Stack, task.Service)
        );
        await context.Images.EnsureAuxiliaryAsync(task.Container, task.Stack, progress, ct);
        Failpoint.Hit("worker.before-create");

        // Without a stop signal, the engine takes any signal for a request to stop, and thaws a paused container.
        var signal = task.Container.StopSignal ?? (image.Config?.StopSignal is { Length: > 0 } own ? own : "SIGTERM");
        var mounted = task with { Container = task.Container with { StopSignal = signal } };
        var paths = GetAnonymousPaths(task, image).ToList();
        await new LeftVolumeCheck(context.Engine, context.Volumes, context.Self.Id).RunAsync(task, paths, ct);
        foreach (var path in paths)
            mounted = await MountAnonymousAsync(mounted, path, onWaiting, ct);
        var builtFiles = await BuiltFilesCheck.BeginAsync(context.Engine, mounted.Container, ct);
        var prepared = await context.Volumes.MountAsync(
            mounted.Container.GetVolumeNames(),
            () => CreateContainerAsync(mounted, image, ct),
            ct
        );
        var hidden = builtFiles.Complete(prepared.ImageContent);
        return prepared with { Warnings = [.. prepared.Warnings, .. hidden, .. DescribeImageVolumes(task, image)] };
    }

    private static IEnumerable<string> GetAnonymousPaths(AssignedTask task, ImageDetails image) =>
        task.KeepsAnonymousVolumes
            ? AnonymousVolume.GetPaths(task.Container, image.Config?.Volumes?.Keys ?? []).Order(StringComparer.Ordinal)
            : [];

    private async Task<AssignedTask> MountAnonymousAsync(
        AssignedTask task,
        string path,
        Action<string> onWaiting,
        CancellationToken ct
    )
    {
        var spec = AnonymousVolume.CreateSpec(task.Stack, task.Service, task.Container, path);
        spec = spec with
        {
            Name = VolumeNameTemplate.Expand(spec.Name, task.Slot, context.Self.Id),
            Stack = task.Stack,
        };
        await context.Volumes.EnsureAnonymousAsync(spec, onWaiting, ct);
        var mount = AnonymousVolume.FindMount(task.Container, path) ?? new Mount(MountType.Volume, null, path);
        return task with
        {
            Container = task.Container with
            {
                Mounts = [.. task.Container.Mounts.Where(m => m != mount), mount with { Source = spec.Name }],
            },
        };
    }

    private async Task<PreparedContainer> CreateContainerAsync(
        AssignedTask task,
        ImageDetails image,
        CancellationToken ct
    )
    {
        var lease = await context.Turns.AcquireAsync(ct);
        try
        {
            var (id, warnings) = await new ContainerCreator(context, log).CreateAsync(
                task,
                task.ContainerName,
                GetImageNameOrId(task, image),
                GantryObjectLabels.Build(context.ClusterId, task, context.Followed),
                ct
            );
            return new PreparedContainer(id, GetImageIdentity(task.Image, image), warnings, lease)
            {
                ImageContent = image.ComputeContentId(),
            };
        }
        catch
        {
            lease.Dispose();
            throw;
        }
    }

    // Nothing in the compose file shows that the service is tied to a node.
    private static IEnumerable<string> DescribeImageVolumes(AssignedTask task, ImageDetails image) =>
        from path in GetAnonymousPaths(task, image)
        where AnonymousVolume.FindMount(task.Container, path) is null
        select $"The image has a volume at {path}, and the service mounts nothing there: each replica keeps its data in a volume of its own, and stays on the node that has it. If the data is not needed, mount a tmpfs at this path.";

    // A pinned id has no tag, so lists of containers would show a bare hash. Use the name while it still refers to that
    // image.
    private static string GetImageNameOrId(AssignedTask task, ImageDetails image)
    {
        if (image.RepoTags.Contains(ImageReferenceParser.ToFamiliarName(task.Container.Image)))
            return task.Container.Image;
        return image.RepoDigests.Contains(ImageReferenceParser.ToFamiliarName(task.Image)) ? task.Image : image.Id;
    }

    private string GetImageIdentity(string reference, ImageDetails image)
    {
        // The engine may know the image by another ID, and knows no digest of the cluster's registry.
        if (ImageReferenceParser.IsId(reference))
            return reference;
        var digests = ImageReferenceParser.HasDigest(reference)
            ? [reference]
            : context.Images.Catalog.Describe(image).Digests;
        return digests.FirstOrDefault(digest => ImageReferenceParser.HaveSameRepository(digest, reference)) is { } own
            ? ImageReferenceParser.WithDigest(reference, ImageReferenceParser.GetDigest(own)!)
            : image.ComputeContentId();
    }
}

/// <summary>The container that was created for a task.</summary>
/// <param name="ImageIdentity">Digest, or the content ID if the image came from no registry.</param>
/// <param name="Warnings">The engine's warnings about settings that it accepted but ignores; empty if the container
/// already existed.</param>
/// <param name="Turn">The start turn in which the container was created, and which also covers its start.</param>
internal sealed record PreparedContainer(
    string Id,
    string ImageIdentity,
    IReadOnlyList<string> Warnings,
    IDisposable Turn
)
{
    /// <inheritdoc cref="ObservedTaskStatus.ImageContent"/>
    public string? ImageContent { get; init; }

    public ObservedTaskStatus ApplyTo(ObservedTaskStatus task) =>
        task with
        {
            ContainerId = Id,
            ImageIdentity = ImageIdentity,
            ImageContent = ImageContent,
            EngineWarnings = Warnings,
        };
}
