using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>x-gantry.standby</c> of a service: the copy of its volumes on another node.</summary>
internal static class StandbyPolicyMapper
{
    public static readonly ComposeKeyTable<ImmutableRecordBuilder<StandbyPolicy>> Table = new(
        "services.*.x-gantry.standby",
        new Dictionary<string, Action<ImmutableRecordBuilder<StandbyPolicy>, YamlValue>>
        {
            ["interval"] = static (d, v) =>
                d.Value = d.Value with { Interval = GantryExtensionMapper.ReadPositiveDuration(v) ?? d.Value.Interval },
            ["max_pause"] = static (d, v) =>
                d.Value = d.Value with { MaxPause = GantryExtensionMapper.ReadPositiveDuration(v) },
        }
    );

    private static readonly TimeSpan Longest = TimeSpan.FromDays(1);

    public static ValueWithPosition<StandbyPolicy> Read(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<StandbyPolicy>(new StandbyPolicy(StandbyPolicy.DefaultInterval));
        Table.Read(value, builder);
        return new ValueWithPosition<StandbyPolicy>(builder.Value, value.Position);
    }

    /// <summary>Checks the policy against the service.</summary>
    public static StandbyPolicy? Complete(ServiceDeclaration service, ServiceMode mode)
    {
        if (service.Standby is not { Value: var policy, At: var position })
            return null;
        var path = $"{service.Value.Path}.x-gantry.standby";
        if (mode.IsJob || mode.IsGlobal)
            service.Scope.Log.AddError(
                position,
                "conflict",
                $"{path} needs a replicated service that keeps running.",
                "Remove it, or move it to such a service that mounts the same volume."
            );
        if (policy.Interval > Longest || policy.MaxPause > Longest)
            service.Scope.Log.AddError(position, "conflict", $"{path} has a time over a day.", "Use at most 24h.");
        return policy;
    }
}
