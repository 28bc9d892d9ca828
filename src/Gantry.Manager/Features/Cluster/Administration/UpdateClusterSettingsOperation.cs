using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Cluster.Nodes;
using Gantry.Orchestration.Allocate;
using Gantry.Store;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Events;
using Gantry.Model.Networks;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Sources;

namespace Gantry.Manager.Features.Cluster.Administration;

/// <summary>
/// Changes the cluster-wide settings. They apply from now on: tasks stay where they are.
/// </summary>
internal sealed class UpdateClusterSettingsOperation(StateStore store, EncryptionKeyStore keys, TimeProvider time)
{
    private const long MinBuildMemoryBytes = 128 << 20;
    private const int MaxImageLength = 500;

    private static readonly TimeSpan MinLifetime = TimeSpan.FromHours(1);

    /// <summary>
    /// The longest lifetime that browsers and operating systems accept for a certificate that is renewed.
    /// </summary>
    private static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(825);

    public ValueTask<ClusterSettings> RunAsync(
        ClusterUpdateRequest request,
        ClusterEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) =>
        request.SecretsOnDisk == true && keys.HasPassphrase
            ? throw ApiProblemFactory.CreateRefused(
                "The secrets have a passphrase, which would not protect their copies on the nodes. To remove it: gantry unlock --remove-passphrase"
            )
            : store.UpdateAsync(tx => Apply(tx, request, condition, call.Actor, time.GetUtcNow()), call.IsDryRun, ct);

    internal static ClusterSettings Apply(
        Transaction tx,
        ClusterUpdateRequest request,
        ClusterEtagPrecondition condition,
        Actor actor,
        DateTimeOffset now
    )
    {
        if (condition.Check(tx.State) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        if ((Validate(tx.State, request) ?? InstanceTypeChanges.Validate(tx.State.Settings, request)) is { } invalid)
            throw ApiProblemFactory.CreateRefused(invalid);

        if (request.Name is { } name && NodeIdentityRules.ValidateName(name) is { } rule)
            throw ApiProblemFactory.CreateRefused($"Invalid cluster name: {rule}.");

        var settings = tx.State.Settings;
        var liveness = MergeHeartbeatSettings(settings, request);
        if (liveness.Validate() is { } impossible)
            throw ApiProblemFactory.CreateRefused(impossible);
        var next = AcceptRisks(
            MergeBuilds(MergeMesh(Merge(settings, request, liveness), request), request),
            request.AcceptRisks ?? []
        );
        if (next != settings)
        {
            tx.Put(next);
            tx.AddEvent(
                actor.CreateEvent(
                    now,
                    EventType.ClusterUpdated,
                    $"{actor} changed the cluster settings: {DescribeChanges(settings, next)}."
                ) with
                {
                    Difference = Compare(settings, next),
                }
            );
        }

        return next;
    }

    private static ClusterSettings Merge(
        ClusterSettings settings,
        ClusterUpdateRequest request,
        HeartbeatSettings liveness
    ) =>
        settings with
        {
            Name = request.Name ?? settings.Name,
            Scheduling = request.Strategy ?? settings.Scheduling,
            AddressPool = request.AddressPool ?? settings.AddressPool,
            ChosenLiveness = liveness == settings.Liveness ? settings.ChosenLiveness : liveness,
            Rebalance = request.Rebalance ?? settings.Rebalance,
            ChosenNodeCertificateLife = request.NodeCertificateLife ?? settings.ChosenNodeCertificateLife,
            ImageRateMbits = request.ImageRateMbits ?? settings.ImageRateMbits,
            RegistryMaxBytes = request.RegistryMaxBytes ?? settings.RegistryMaxBytes,
            RunAsNonRoot = request.RunAsNonRoot ?? settings.RunAsNonRoot,
            SecretsOnDisk = request.SecretsOnDisk ?? settings.SecretsOnDisk,
            Types = InstanceTypeChanges.Merge(settings.Types, request),
        };

    private static ClusterSettings MergeBuilds(ClusterSettings settings, ClusterUpdateRequest request)
    {
        if (request.BuildMemoryBytes is not (null or 0 or >= MinBuildMemoryBytes))
            throw ApiProblemFactory.CreateRefused(
                $"The memory of a build must be at least {ByteSizeFormatter.Format(MinBuildMemoryBytes)}, or 0 for the default."
            );
        if (
            request.BuilderImage is { } image
            && (image.Length > MaxImageLength || image.AsSpan().ContainsAnyExceptInRange('!', '~'))
        )
            throw ApiProblemFactory.CreateRefused(
                $"The builder image must be a name such as {ClusterBuild.DefaultBuilderImage}."
            );

        return settings with
        {
            BuilderImage = request.BuilderImage is "" ? null : request.BuilderImage ?? settings.BuilderImage,
            BuildMemoryBytes = request.BuildMemoryBytes ?? settings.BuildMemoryBytes,
        };
    }

    private static ClusterSettings AcceptRisks(ClusterSettings settings, IReadOnlyList<string> names)
    {
        var known = ClusterRisk.All.Select(risk => risk.Name).ToList();
        if (names.Except(known).FirstOrDefault() is { } unknown)
            throw ApiProblemFactory.CreateRefused(
                $"There is no risk '{unknown}'. Choose from: {string.Join(", ", known)}."
            );
        var accepted = settings.AcceptedRisks ?? [];
        return names.Except(accepted).Any() ? settings with { AcceptedRisks = [.. accepted.Union(names)] } : settings;
    }

    private static ClusterSettings MergeMesh(ClusterSettings settings, ClusterUpdateRequest request)
    {
        var next = settings with
        {
            Mesh = request.Mesh ?? settings.Mesh,
            MeshMtu = request.MeshMtu ?? settings.MeshMtu,
        };
        if (next.MeshMtu is not (0 or (>= MeshMtuLimits.Min and <= MeshMtuLimits.Max)))
            throw ApiProblemFactory.CreateRefused(
                $"The MTU of the mesh must be from {MeshMtuLimits.Min} to {MeshMtuLimits.Max} bytes, or 0 to only detect it."
            );
        if (next is { Mesh: NodeTrafficEncryptionMode.Off, MeshMtu: > 0 })
            throw ApiProblemFactory.CreateRefused(
                "The MTU of the mesh has no effect while the mesh is off. Use --mesh-mtu 0, and set the MTU of the nodes' own interfaces."
            );
        return next;
    }

    private static string? Validate(Snapshot state, ClusterUpdateRequest request)
    {
        if (request.Strategy is SchedulingStrategy.Unrecognized)
            return "The strategy must be spread, binpack, roundrobin or epvm.";
        if (
            request.AddressPool is { } pool
            && (SubnetPool.ValidatePool(pool, state.Nodes) ?? FindStrandedNetworks(state, pool)) is { } unusable
        )
            return unusable;
        if (request.NodeCertificateLife is { } lifetime && (lifetime < MinLifetime || lifetime > MaxLifetime))
            return "The lifetime of node certificates must be from 1 hour to 825 days.";
        if (request.ImageRateMbits < 0)
            return "The image transfer rate must be a number of Mbit/s, or 0 for no limit.";
        if (request.RegistryMaxBytes < 0)
            return "The size of the registry must be a number of bytes, or 0 for no limit.";
        if (request.Mesh is NodeTrafficEncryptionMode.Unrecognized)
            return "The mesh must be wireguard or off.";
        return request.Rebalance is RebalanceMode.Unrecognized ? "The rebalancing mode must be manual or auto." : null;
    }

    // The mesh routes only the nodes' parts of the current pool.
    private static string? FindStrandedNetworks(Snapshot state, string pool)
    {
        var (before, after) = (new SubnetPool(state.Settings.AddressPool), new SubnetPool(pool));
        var stranded = (
            from network in state.Networks
            where network.Spec.Subnet is null
            from node in state.Nodes
            where
                network.Subnets.TryGetValue(node.Id, out var subnet)
                && before.IsInNodeRange(node.Index, subnet)
                && !after.IsInNodeRange(node.Index, subnet)
            select network.Name
        )
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToList();
        return stranded is []
            ? null
            : $"These networks have addresses of the current pool, and would be cut off from other nodes, also from later ones: {string.Join(", ", stranded)}. Remove them and their stacks first, which keeps the volumes, and deploy again afterwards.";
    }

    private static HeartbeatSettings MergeHeartbeatSettings(ClusterSettings settings, ClusterUpdateRequest request)
    {
        var before = settings.Liveness;
        return new HeartbeatSettings(
            request.HeartbeatEvery ?? before.HeartbeatEvery,
            request.SuspectAfter ?? before.SuspectAfter,
            request.DownAfter ?? before.DownAfter,
            request.RestartGrace
                ?? (request.DownAfter is { } down && down > before.RestartGrace ? down : before.RestartGrace)
        );
    }

    // The changes in the opposite direction have the old values.
    private static List<string>? Compare(ClusterSettings before, ClusterSettings after) =>
        DescribeChanges(after, before) is { Length: > 0 } old ? [$"{old} → {DescribeChanges(before, after)}"] : null;

    private static string DescribeChanges(ClusterSettings before, ClusterSettings after) =>
        string.Join(" and ", ListChanges(before, after).Concat(ListTypeChanges(before.Types ?? [], after.Types ?? [])));

    private static IEnumerable<string> ListTypeChanges(
        IReadOnlyList<InstanceType> before,
        IReadOnlyList<InstanceType> after
    ) =>
        [
            .. after.Except(before).Select(type => $"type {type}"),
            .. before
                .ExceptBy(after.Select(type => type.Name), type => type.Name)
                .Select(type => $"no type {type.Name}"),
        ];

    private static IEnumerable<string> ListChanges(ClusterSettings before, ClusterSettings after)
    {
        if (before.Name != after.Name)
            yield return $"name {after.Name}";
        if (before.Scheduling != after.Scheduling)
            yield return $"strategy {after.Scheduling.ToString().ToLowerInvariant()}";
        if (before.AddressPool != after.AddressPool)
            yield return $"address pool {after.AddressPool}";
        if (before.Liveness != after.Liveness)
            yield return $"{after.Liveness}";
        if (before.Rebalance != after.Rebalance)
            yield return $"rebalancing {after.Rebalance.ToString().ToLowerInvariant()}";
        if (before.Mesh != after.Mesh)
            yield return $"mesh {after.Mesh.ToString().ToLowerInvariant()}";
        if (before.MeshMtu != after.MeshMtu)
            yield return $"mesh MTU limit {after.MeshMtu}";
        if (before.NodeCertificateLife != after.NodeCertificateLife)
            yield return $"node certificate lifetime {after.NodeCertificateLife.TotalHours:0.##} h";
        foreach (var change in ListImageChanges(before, after).Concat(ListSecurityChanges(before, after)))
            yield return change;
    }

    private static IEnumerable<string> ListSecurityChanges(ClusterSettings before, ClusterSettings after)
    {
        foreach (var risk in (after.AcceptedRisks ?? []).Except(before.AcceptedRisks ?? []))
            yield return $"{risk} accepted";
        if (before.RunAsNonRoot != after.RunAsNonRoot)
            yield return $"run as non-root {(after.RunAsNonRoot ? "required" : "not required")}";
        if (before.SecretsOnDisk != after.SecretsOnDisk)
            yield return $"secrets on disk {(after.SecretsOnDisk ? "allowed" : "not allowed")}";
    }

    private static IEnumerable<string> ListImageChanges(ClusterSettings before, ClusterSettings after)
    {
        if (before.ImageRateMbits != after.ImageRateMbits)
            yield return after.ImageRateMbits == 0
                ? "no limit for image transfers"
                : $"image transfers at most {after.ImageRateMbits} Mbit/s";
        if (before.BuilderImage != after.BuilderImage)
            yield return $"builder image {after.BuilderImage ?? ClusterBuild.DefaultBuilderImage}";
        if (before.BuildMemoryBytes != after.BuildMemoryBytes)
            yield return after.BuildMemoryBytes == 0
                ? "the default memory for builds"
                : $"build memory {ByteSizeFormatter.Format(after.BuildMemoryBytes)}";
        if (before.RegistryMaxBytes != after.RegistryMaxBytes)
            yield return after.RegistryMaxBytes == 0
                ? "no size limit for the registry"
                : $"registry size at most {ByteSizeFormatter.Format(after.RegistryMaxBytes)}";
    }
}
