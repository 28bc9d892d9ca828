using Gantry.Compose.Reading;

namespace Gantry.Compose.Mapping;

/// <summary>Keys of the specification that Gantry rejects, each with an alternative.</summary>
internal static class UnsupportedKeys
{
    private static readonly Dictionary<string, string> Hints = new()
    {
        [".jobs"] =
            "Move each job under `services`. Give it a schedule with `x-gantry.cron`, or run it with `gantry run`.",
        [".models"] =
            "Run the AI model as a separate service, and pass its address to the other services with `environment`.",
        ["networks.*.ipam.options"] = "Gantry assigns addresses itself: only use `config` with a `subnet`.",
        ["services.*.build.isolation"] = "Only supported for Windows containers: remove it.",
        ["services.*.build.secrets[].gid"] = "Set it in the Dockerfile: RUN --mount=type=secret,gid=…",
        ["services.*.build.secrets[].mode"] = "Set it in the Dockerfile: RUN --mount=type=secret,mode=…",
        ["services.*.build.secrets[].uid"] = "Set it in the Dockerfile: RUN --mount=type=secret,uid=…",
        ["services.*.cpu_count"] = "Only supported for Windows containers: use `cpus`.",
        ["services.*.cpu_percent"] = "Only supported for Windows containers: use `cpus`.",
        ["services.*.credential_spec"] = "Only supported for Windows containers: remove it.",
        ["services.*.external_links"] =
            "Connect both services to an external network: they can reach each other by name there.",
        ["services.*.isolation"] = "Only supported for Windows containers: remove it.",
        ["services.*.models"] = "Run the AI model as a separate service, and pass its address with `environment`.",
        ["services.*.provider"] =
            "A provider is a program that runs on the client. Run it before the deploy, and pass its output with `environment`.",
    };

    // Linux has only one isolation technology, "default". The engine compares without case.
    private static readonly HashSet<string> DefaultOnlyKeys = ["services.*.build.isolation", "services.*.isolation"];

    /// <summary>Whether the key only requests the default behaviour.</summary>
    public static bool IsDefaultValue(string keyPath, YamlMappingEntry entry) =>
        entry.Value is YamlNode.Scalar scalar
        && DefaultOnlyKeys.Contains($"{keyPath}.{entry.Key}")
        && (
            scalar.IsNull
            || scalar.Text.Length == 0
            || scalar.Text.Equals("default", StringComparison.OrdinalIgnoreCase)
        );

    public static string? FindHint(string keyPath, string key) => Hints.GetValueOrDefault($"{keyPath}.{key}");
}
