using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Manager.Features.Delivery.RegistryLogins;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Images;
using Gantry.Model.Services;
using Gantry.Orchestration.Dangers;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Services;

/// <summary>
/// Changes the image, environment or number of replicas of a service until the next deploy, or recreates its containers
/// unchanged.
/// </summary>
internal sealed class UpdateServiceOperation(
    ControlOperationExecutor executor,
    EncryptedRegistryLoginWriter logins,
    RegistryAddresses addresses
)
{
    public ValueTask<StackChangeReport> RunAsync(
        ServiceId id,
        ServiceUpdateRequest request,
        ServiceEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    )
    {
        var specified = logins.Encrypt(addresses.WithoutOwnLogins(request.RegistryLogins ?? []));
        if (request.Image is { } image)
            request = request with { Image = addresses.Normalize(image) };
        return executor.RunAsync(
            context =>
            {
                var outcome = CheckAccess(context.Tx.State, id, request, call.Caller)
                    ?? Apply(context, id, request, condition);
                if (outcome is StackChangeOutcome.DeploymentStarted or StackChangeOutcome.Unchanged)
                    logins.Store(context, context.Tx.State.Find(id)!.Stack, specified);
                return outcome;
            },
            call,
            ct
        );
    }

    internal static StackChangeOutcome Apply(
        ChangeContext context,
        ServiceId id,
        ServiceUpdateRequest request,
        ServiceEtagPrecondition condition
    ) => context.ChangeService(id, condition, service =>
        {
            var state = context.Tx.State;
            if ((Validate(service, request) ?? state.DescribeIfMissing(request.Image ?? "")) is { } reason)
                return new StackChangeOutcome.Rejected(reason);

            var next = (request.Force ? state.WithNewContainers(service) : service) with
            {
                Overrides = MergeOverrides(state, service, request),
                UpdatedAt = context.Now,
            };
            if (!request.Force && !service.IsHalted && IsSame(service, next))
                return context.ReportUnchanged(
                    service.Stack,
                    service.Name,
                    $"Service '{service.FullName}' is already up to date. Use --force to replace its containers anyway."
                );

            context.ScaleSidecars(
                context.Tx.PutRevised(next with { HaltedRevision = null, HaltReason = null }, context.Now)
            );
            var upgrade = DatabaseUpgrade.Find(state, service.Stack, next.Spec);
            var outcome = context.RecordChange(
                service,
                DeploymentTrigger.Update,
                EventType.ServiceUpdated,
                $"updated {service.FullName}: {DescribeChanges(service, next)}"
            ) with
            {
                Warnings =
                [
                    .. SecondWriterFinder.DescribeReplicas(
                        DeclaredStack.Read(context.Tx.State, service.Stack),
                        service.Name
                    ),
                ],
            };
            return upgrade is null
                ? outcome
                : AddUpgrade((StackChangeOutcome.DeploymentStarted)outcome, upgrade, context.Now);
        });

    // Only a release can wait for a backup.
    private static StackChangeOutcome.DeploymentStarted AddUpgrade(
        StackChangeOutcome.DeploymentStarted outcome,
        DatabaseUpgrade upgrade,
        DateTimeOffset now
    )
    {
        if (upgrade.Describe() is { } warning)
            return outcome with { Warnings = [.. outcome.Warnings, warning] };
        if (upgrade.HasRecentBackup(now))
            return outcome;

        var name = upgrade.Service.FullName;
        var message =
            $"{name} would get image {upgrade.Next.Container.Image} without a backup from just before. "
            + $"Deploy that image in the compose file, or first run 'gantry backup run {name}'.";
        return outcome with
        {
            Suspects = [new SuspectedDanger(Danger.NoBackup, name, message) { CopyId = upgrade.Next.Container.Image }],
        };
    }

    // The image and the environment control what a container does with its access to the node.
    private static StackChangeOutcome.Forbidden? CheckAccess(
        Snapshot state,
        ServiceId id,
        ServiceUpdateRequest request,
        Caller caller
    ) =>
        request is { Image: null, EnvAdd: null, EnvRemove: null } || state.Find(id) is not { IsRemoved: false } service
            ? null
            : caller.CheckPrivilegedUse(StackHostPrivilegeDetector.Detect(state, service))
                ?? caller.CheckHostAccess(
                    StackHostPrivilegeDetector.InspectImage(
                        state,
                        $"services.{service.Name}.image",
                        request.Image ?? ""
                    )
                )
                ?? caller.CheckCrossStackAccess(
                    CrossStackReferenceFinder.InspectImage(service.Stack, service.Name, request.Image ?? "")
                );

    // A node cannot pin an image of the cluster's registry, because its engine does not learn the digest.
    private static (string? Image, string? Digest) MergeImage(Snapshot state, Service service, string? image)
    {
        if (image is null)
            return (service.Overrides.Image, service.Overrides.ImageDigest);
        var file = service.FileSpec.Container;
        var digest =
            ClusterRegistry.Contains(image) && !ImageReferenceParser.HasDigest(image)
                ? state.FindRegistryImage(image)?.Descriptor.Digest
                : null;
        return image == file.Image && (digest is null || digest == file.ImageDigest) ? default : (image, digest);
    }

    private static string DescribeChanges(Service service, Service next)
    {
        var changes = SpecDiffBuilder.Diff(service.Spec, next.Spec).ToList();
        return changes.Count > 0 ? string.Join("; ", changes) : "containers replaced";
    }

    private static string? Validate(Service service, ServiceUpdateRequest request)
    {
        if (request.Image is { } image && !IsImage(image))
            return $"'{image}' is not a valid image: use a form such as name:tag.";
        if (request.Replicas is { } replicas && ScaleServiceOperation.Validate(service, replicas) is { } reason)
            return reason;
        var unusable = (request.EnvAdd?.Keys ?? [])
            .Concat(request.EnvRemove ?? [])
            .FirstOrDefault(n => !IsVariableName(n));
        return unusable is null
            ? ValidateRemovals(service, request.EnvRemove ?? [])
            : $"'{unusable}' is not a valid name for an environment variable: it must not be empty or contain '='.";
    }

    // A variable of the file can be removed again, so that an update that was rolled back can be repeated.
    private static string? ValidateRemovals(Service service, IReadOnlyList<string> names) =>
        names
            .Except(service.Spec.Container.Environment.Keys)
            .Except(service.FileSpec.Container.Environment.Keys)
            .FirstOrDefault()
            is { } unknown
            ? $"Service '{service.FullName}' has no environment variable '{unknown}'. Show its variables with 'gantry stack config --deployed {service.Stack}'."
            : null;

    private static bool IsImage(string text) =>
        text.Length is > 0 and <= 512 && !text.Any(c => char.IsWhiteSpace(c) || char.IsControl(c));

    private static bool IsVariableName(string text) => text.Length > 0 && !text.Contains('=') && !text.Contains('\0');

    private static ServiceOverrides MergeOverrides(Snapshot state, Service service, ServiceUpdateRequest request)
    {
        var (file, overrides) = (service.FileSpec, service.Overrides);
        var (image, digest) = MergeImage(state, service, request.Image);
        var replicas = request.Replicas ?? overrides.Replicas;
        var (added, removed) = MergeEnvironment(overrides, request);

        // Values that match the file are not overrides.
        removed.RemoveWhere(name => !file.Container.Environment.ContainsKey(name));
        foreach (var (name, value) in file.Container.Environment)
        {
            if (added.TryGetValue(name, out var requested) && requested == value)
                added.Remove(name);
        }

        return new ServiceOverrides
        {
            Image = image,
            ImageDigest = digest,
            Replicas = service.GetReplicaOverride(replicas),
            EnvAdd = added,
            EnvRemove = [.. removed],
        };
    }

    private static (SortedDictionary<string, string> Added, SortedSet<string> Removed) MergeEnvironment(
        ServiceOverrides before,
        ServiceUpdateRequest request
    )
    {
        var added = new SortedDictionary<string, string>(before.EnvAdd.ToDictionary(), StringComparer.Ordinal);
        var removed = new SortedSet<string>(before.EnvRemove, StringComparer.Ordinal);
        foreach (var name in request.EnvRemove ?? [])
        {
            added.Remove(name);
            removed.Add(name);
        }

        foreach (var (name, value) in request.EnvAdd ?? new Dictionary<string, string>())
        {
            removed.Remove(name);
            added[name] = value;
        }

        return (added, removed);
    }

    private static bool IsSame(Service service, Service next) =>
        CanonicalJson.ComputeHash(service.Spec) == CanonicalJson.ComputeHash(next.Spec);
}
