using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>The keys of <c>healthcheck</c>.</summary>
internal static class HealthCheckMapper
{
    private static readonly string[] None = ["NONE"];

    public static readonly ComposeKeyTable<ImmutableRecordBuilder<HealthCheck>> Table = new(
        "services.*.healthcheck",
        new Dictionary<string, Action<ImmutableRecordBuilder<HealthCheck>, YamlValue>>
        {
            ["disable"] = static (d, v) => d.Value = v.ReadBool() is true ? d.Value with { Test = None } : d.Value,
            ["interval"] = static (d, v) => d.Value = d.Value with { Interval = ReadPositiveDuration(v) },
            ["retries"] = static (d, v) =>
                d.Value = d.Value with { Retries = v.ReadInt() is > 0 and var retries ? retries : null },
            ["start_interval"] = static (d, v) => d.Value = d.Value with { StartInterval = ReadPositiveDuration(v) },
            ["start_period"] = static (d, v) => d.Value = d.Value with { StartPeriod = ReadPositiveDuration(v) },
            ["test"] = static (d, v) => d.Value = ReadTest(d.Value, v),
            ["timeout"] = static (d, v) => d.Value = d.Value with { Timeout = ReadPositiveDuration(v) },
        }
    );

    public static HealthCheck Read(YamlValue value)
    {
        var builder = new ImmutableRecordBuilder<HealthCheck>(new HealthCheck([]));
        Table.Read(value, builder);
        return builder.Value;
    }

    // The engine treats zero as "inherit the image's value", which the model stores as null.
    private static TimeSpan? ReadPositiveDuration(YamlValue value) =>
        value.ReadDuration() is { } duration && duration > TimeSpan.Zero ? duration : null;

    private static HealthCheck ReadTest(HealthCheck health, YamlValue value)
    {
        // `disable: true` takes precedence, whether it comes before or after.
        if (health.Test is ["NONE"])
            return health;

        var test = value.ReadItems().Select(i => i.ReadString()).OfType<string>().ToList();
        if (test is ["CMD-SHELL", _, _, ..])
            value.Log.Warn(
                value.Position,
                "health_shell",
                $"{value.Path}: after CMD-SHELL, the shell only runs the first string and ignores the rest.",
                "Write the whole command as one string, or use CMD."
            );
        if (test is [] or ["NONE"] or ["CMD" or "CMD-SHELL", _, ..])
            return health with { Test = test };
        var isPrefix = test[0] is "CMD" or "CMD-SHELL" or "NONE";
        value.ReportError(
            "bad_health_test",
            isPrefix
                ? $"{value.Path} has no command after {test[0]}."
                : $"{value.Path} must start with CMD, CMD-SHELL or NONE, but starts with {ComposeProblemCollector.Quote(test[0])}.",
            "For example [\"CMD\", \"wget\", \"-q\", \"-O\", \"-\", \"http://localhost/\"]."
        );
        return health;
    }
}
