using System.Globalization;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Maps <c>x-gantry.release</c> of a service: how a new version goes into service, beyond <c>update_config</c>.
/// </summary>
internal static class RolloutPolicyMapper
{
    private static readonly Dictionary<string, ReleaseStrategy> Strategies = new()
    {
        ["blue-green"] = ReleaseStrategy.BlueGreen,
        ["canary"] = ReleaseStrategy.Canary,
        ["rolling"] = ReleaseStrategy.Rolling,
    };

    private static readonly Dictionary<string, RollbackScope> RollbackScopes = new()
    {
        ["service"] = RollbackScope.Service,
        ["stack"] = RollbackScope.Stack,
    };

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<CanaryStep>> StepTable = new(
        "services.*.x-gantry.release.steps[]",
        new Dictionary<string, Action<ImmutableRecordBuilder<CanaryStep>, YamlValue>>
        {
            ["pause"] = static (d, v) => d.Value = d.Value with { Pause = v.ReadDuration() },
            ["percent"] = static (d, v) => d.Value = d.Value with { Percent = ReadPercent(v) },
        }
    );

    public static readonly ComposeKeyTable<RolloutPolicyDeclaration> Table = new(
        "services.*.x-gantry.release",
        new Dictionary<string, Action<RolloutPolicyDeclaration, YamlValue>>
        {
            ["drain"] = static (d, v) => d.Value = d.Value with { Drain = v.ReadDuration() },
            ["keep_old"] = static (d, v) => d.Value = d.Value with { KeepOld = v.ReadDuration() ?? default },
            ["max_error_rate"] = static (d, v) => d.Value = d.Value with { MaxErrorRate = ReadErrorRate(v) },
            ["pre_deploy"] = static (d, v) => d.PreDeploy = GantryExtensionMapper.ReadCommand(v),
            ["progress_deadline"] = static (d, v) => d.Value = d.Value with { ProgressDeadline = v.ReadDuration() },
            ["quorum_group"] = static (d, v) => d.Value = d.Value with { QuorumGroup = v.ReadNonEmptyString() },
            ["rollback"] = static (d, v) =>
                d.Value = v.TryChoice(RollbackScopes, out var scope) ? d.Value with { Rollback = scope } : d.Value,
            ["steps"] = static (d, v) => d.Value = d.Value with { Steps = [.. v.ReadItems().Select(ReadStep)] },
            ["strategy"] = static (d, v) =>
                d.Value = v.TryChoice(Strategies, out var strategy) ? d.Value with { Strategy = strategy } : d.Value,
            ["watch"] = static (d, v) => d.Value = d.Value with { Watch = v.ReadDuration() },
        }
    );

    public static void Read(ServiceDeclaration service, YamlValue value)
    {
        var declaration = new RolloutPolicyDeclaration();
        Table.Read(value, declaration);
        var policy = declaration.Value;
        if (policy.Strategy == ReleaseStrategy.Canary != policy.Steps.Count > 0)
        {
            value.ReportError(
                "bad_release",
                $"{value.Path}: `strategy: canary` and `steps` must be used together.",
                "For example: {strategy: canary, steps: [{percent: 10, pause: 5m}, {percent: 50}]}."
            );
        }
        else if (policy.KeepOld > TimeSpan.Zero && policy.Strategy != ReleaseStrategy.BlueGreen)
        {
            value.ReportError(
                "bad_release",
                $"{value.Path}.keep_old only works with `strategy: blue-green`.",
                "Remove `keep_old`, or set `strategy: blue-green`."
            );
        }
        else if (
            !policy.Steps.Select(s => s.Percent).SequenceEqual(policy.Steps.Select(s => s.Percent).Distinct().Order())
        )
        {
            value.ReportError(
                "bad_release",
                $"{value.Path}.steps: each step must have a higher percentage than the one before."
            );
        }

        if (policy is { Watch: not null, MaxErrorRate: not < 1 })
            value.ReportError(
                "bad_release",
                $"{value.Path}.watch only works with a `max_error_rate`.",
                "For example: {max_error_rate: 5%, watch: 2m}."
            );

        // On its own, pre_deploy does not change the default policy.
        service.Release = policy == RolloutPolicy.Default ? null : policy;
        service.PreDeploy = declaration.PreDeploy;
    }

    public static string FormatStrategy(ReleaseStrategy strategy) => Strategies.First(s => s.Value == strategy).Key;

    private static CanaryStep ReadStep(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<CanaryStep>(new CanaryStep(0, null));
        StepTable.Read(value, builder);
        if (builder.Value.Percent == 0)
            value.ReportError("bad_release", $"{value.Path} needs a percentage.", "Add `percent:` with 1 to 100.");
        return builder.Value;
    }

    private static double? ReadErrorRate(YamlValue value)
    {
        var text = (value.Node as YamlNode.Scalar)?.Text ?? "";
        if (text is "off" or "false")
            return 1;
        if (
            decimal.TryParse(
                text.TrimEnd('%'),
                NumberStyles.AllowDecimalPoint,
                CultureInfo.InvariantCulture,
                out var number
            ) && number / (text.EndsWith('%') ? 100 : 1) is < 1 and var rate
        )
            return (double)rate;
        value.ReportError(
            "bad_number",
            $"{value.Path} must be a share below 100%, or off, but it is {value.Shown}.",
            "For example 5% or 0.05."
        );
        return null;
    }

    private static int ReadPercent(YamlValue value)
    {
        var percent = value.ReadInt(min: 1) ?? 0;
        if (percent > 100)
            value.ReportError("bad_number", $"{value.Path} must be from 1 to 100, but it is {value.Shown}.");
        return percent;
    }
}
