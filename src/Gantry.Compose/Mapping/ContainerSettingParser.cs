using System.Text.RegularExpressions;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Api;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>Parses values of service keys that are one text or a list of texts.</summary>
internal static partial class ContainerSettingParser
{
    // Twice the limit of registries; also bounds the cost of the regular expression below.
    private const int MaxImageLength = 1_024;

    private const string EveryPrefix = "every_";

    private static readonly Dictionary<string, PullPolicy> PullPolicies = new()
    {
        ["missing"] = PullPolicy.Missing,
        ["if_not_present"] = PullPolicy.Missing,
        // Without pull_refresh_after it never expires. source: compose-go types/types.go, GetPullPolicy.
        ["refresh"] = PullPolicy.Missing,
        ["always"] = PullPolicy.Always,
        ["never"] = PullPolicy.Never,
        ["build"] = PullPolicy.Build,
    };

    private static readonly Dictionary<string, TimeSpan> PullIntervals = new()
    {
        ["daily"] = TimeSpan.FromDays(1),
        ["weekly"] = TimeSpan.FromDays(7),
    };

    private static readonly Dictionary<string, RestartPolicy> RestartPolicies = new()
    {
        ["no"] = new RestartPolicy(RestartCondition.None),
        ["always"] = RestartPolicy.Default,
        ["unless-stopped"] = RestartPolicy.Default,
        ["on-failure"] = new RestartPolicy(RestartCondition.OnFailure),
    };

    public static List<string> ParseStrings(YamlValue value) =>
        [.. value.ReadItems().Select(i => i.ReadString()).OfType<string>()];

    public static string? ParseImage(YamlValue value)
    {
        if (value.ReadNonEmptyString() is not { } image)
            return null;
        if (image.StartsWith('-') || image.Any(c => char.IsWhiteSpace(c) || char.IsControl(c)))
        {
            value.ReportError(
                "bad_image",
                $"{value.Path} {value.Shown} is not a valid image name.",
                "Use NAME, NAME:TAG or HOST/NAME:TAG."
            );
            return null;
        }

        if (image.Length > MaxImageLength || !ImageNameRegex().IsMatch(image))
            value.Log.Warn(
                value.Position,
                "bad_image",
                $"{value.Path} {value.Shown} does not look like a valid image name; pulling it will fail.",
                "Image names must be lowercase, with a colon before the tag, for example nginx:1.27."
            );
        return image;
    }

    public static string? ParseHostname(YamlValue value)
    {
        if (value.ReadOptionalString() is not { } hostname)
            return null;
        SwarmTemplateValidator.Check(hostname, value);
        if (hostname.Length > ContainerSpec.MaxHostnameLength && !hostname.Contains("{{", StringComparison.Ordinal))
            value.ReportError(
                "bad_hostname",
                $"{value.Path} has {hostname.Length} characters, but Linux allows at most {ContainerSpec.MaxHostnameLength}.",
                "Use a shorter name."
            );
        return hostname;
    }

    public static string? ParsePlatform(YamlValue value)
    {
        if (value.ReadOptionalString() is not { } platform)
            return null;
        if (ResourceNameValidator.IsPlatform(platform))
            return platform;
        value.ReportError(
            "bad_platform",
            $"{value.Path} {value.Shown} is not a valid platform.",
            "Use OS/ARCHITECTURE, for example linux/arm64."
        );
        return null;
    }

    public static ContainerSpec WithPullPolicy(ContainerSpec container, YamlValue value)
    {
        if (value.IsEmptyText)
            return container;
        if (value.Node is YamlNode.Scalar { Text: var text } && ParsePullInterval(text, value) is { } interval)
            return interval > TimeSpan.Zero ? container with { PullAfter = interval } : container;
        return value.TryChoice(PullPolicies, out var policy) ? container with { PullPolicy = policy } : container;
    }

    // Null for other policies; zero, with a problem, if the duration is invalid.
    private static TimeSpan? ParsePullInterval(string text, YamlValue value)
    {
        if (PullIntervals.TryGetValue(text, out var known))
            return known;
        if (!text.StartsWith(EveryPrefix, StringComparison.Ordinal))
            return null;
        if (DurationParser.Parse(text[EveryPrefix.Length..]) is { } interval && interval > TimeSpan.Zero)
            return interval;
        value.ReportError(
            "bad_duration",
            $"{value.Path} {value.Shown} has no valid duration after every_.",
            "For example every_12h or every_3d."
        );
        return TimeSpan.Zero;
    }

    public static RestartPolicy? ParseRestart(YamlValue value)
    {
        const string onFailure = "on-failure:";
        if (
            value.Node is YamlNode.Scalar { Kind: ScalarKind.Text } scalar
            && scalar.Text.StartsWith(onFailure, StringComparison.Ordinal)
            && NumberParser.TryInteger(scalar.Text[onFailure.Length..], out var attempts)
            && attempts is >= 0 and <= int.MaxValue
        )
        {
            return new RestartPolicy(RestartCondition.OnFailure, MaxAttempts: attempts == 0 ? null : (int)attempts);
        }

        if (value.Node is YamlNode.Scalar { Kind: ScalarKind.Bool, Text: "false" or "False" or "FALSE" })
        {
            value.ReportTypeMismatch("text", "Write \"no\" in quotes.");
            return null;
        }

        var advice = (value.Node as YamlNode.Scalar)?.Text switch
        {
            "off" or "never" or "none" => "Write \"no\" in quotes.",
            "true" or "on" or "yes" => "Did you mean `always`?",
            _ => null,
        };
        return !value.IsEmptyText && value.TryChoice(RestartPolicies, out var policy, advice) ? policy : null;
    }

    /// <summary>Converts <c>host=ip</c> or <c>host:ip</c> to the engine's form <c>host:ip</c>.</summary>
    public static List<string> ParseExtraHosts(YamlValue value)
    {
        var hosts = new List<string>();
        foreach (var item in value.ReadItems())
        {
            if (item.ReadNonEmptyString() is not { } text)
                continue;
            var separator = text.Contains('=') ? text.IndexOf('=') : text.IndexOf(':');
            var name = separator > 0 ? text[..separator].Trim() : "";
            var addresses =
                separator > 0
                    ? text[(separator + 1)..].Split(',').Select(a => ParseHostAddress(a.Trim())).ToList()
                    : [null];
            if (addresses.Contains(null) || name.Any(c => c is ':' || char.IsWhiteSpace(c)))
                item.ReportError(
                    "bad_host",
                    $"{item.Path} {item.Shown} is not a valid host-to-IP mapping.",
                    "Use HOST=IP, for example db=10.0.0.5."
                );
            else
                hosts.AddRange(addresses.Select(a => $"{name}:{a}"));
        }

        return hosts;
    }

    // An IPv4 address may have brackets too. source: compose-go types/hostList.go
    private static string? ParseHostAddress(string text) =>
        text is "host-gateway"
            ? text
            : IpAddressParser.Parse(
                text.StartsWith('[') && text.EndsWith(']') && IpAddressParser.IsV4(text[1..^1]) ? text[1..^1] : text
            );

    // source: distribution/reference. Not NonBacktracking, because that engine is built at run time, which costs a
    // command 30 ms.
    [GeneratedRegex(
        @"\A(?:[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?(?::[0-9]+)?/|\[[0-9a-fA-F:]+\](?::[0-9]+)?/)?[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*(?:/[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*)*(?::[A-Za-z0-9_][A-Za-z0-9_.-]{0,127})?(?:@[a-z0-9]+(?:[.+_-][a-z0-9]+)*:[0-9a-fA-F]{32,})?\z"
    )]
    private static partial Regex ImageNameRegex();
}
