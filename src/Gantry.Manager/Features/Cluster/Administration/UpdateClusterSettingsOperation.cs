using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Cluster.Nodes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Events;
using Gantry.Model.Settings;
using Gantry.Orchestration.Allocate;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Administration;

/// <summary>
/// Changes the cluster-wide settings. They apply from now on: tasks stay where they are.
/// </summary>
internal sealed class UpdateClusterSettingsOperation(StateStore store, EncryptionKeyStore keys, TimeProvider time)
{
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
        var settings = tx.State.Settings;
        if (
            (ValidatePool(tx.State, request.AddressPool) ?? InstanceTypeChanges.Validate(settings, request)) is
            { } invalid
        )
            throw ApiProblemFactory.CreateRefused(invalid);

        if (request.Name is { } name && NodeIdentityRules.ValidateName(name) is { } rule)
            throw ApiProblemFactory.CreateRefused($"Invalid cluster name: {rule}.");

        var next = ClusterSettingTable.All.Aggregate(settings, (merged, setting) => setting.Apply(merged, request));
        foreach (var setting in ClusterSettingTable.All)
        {
            if (setting.Check(next) is { } problem)
                throw ApiProblemFactory.CreateRefused(problem);
        }

        next = AcceptRisks(
            next with
            {
                Types = InstanceTypeChanges.Merge(settings.Types, request),
            },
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

    private static string? ValidatePool(Snapshot state, string? pool) =>
        pool is null ? null : SubnetPool.ValidatePool(pool, state.Nodes) ?? FindStrandedNetworks(state, pool);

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
        var old = ToItem(before);
        var current = ToItem(after);
        var changed = ClusterSettingTable.All.Where(setting => setting.Describe(old) != setting.Describe(current));
        var accepted = (after.AcceptedRisks ?? []).Except(before.AcceptedRisks ?? []);
        return
        [
            .. changed.Select(setting => setting.Describe(current) ?? setting.UnsetText!),
            .. accepted.Select(risk => $"{risk} accepted"),
        ];
    }

    private static ClusterItem ToItem(ClusterSettings settings) =>
        ClusterItem.FromSettings(settings, new SubnetPool(settings.AddressPool).MostNodes);
}
