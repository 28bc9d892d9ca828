using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Keys that name a namespace to share: <c>pid</c>, <c>ipc</c>, <c>uts</c>, <c>userns_mode</c>, <c>cgroup</c>,
/// <c>network_mode</c>.
/// </summary>
internal static class LinuxNamespaceMapper
{
    private const string ServicePrefix = "service:";

    private static readonly string[] ReferencePrefixes = [ServicePrefix, "container:"];

    public static void Change(ServiceDeclaration service, Func<LinuxNamespaces, LinuxNamespaces> change)
    {
        var changed = change(service.Container.Namespaces ?? new LinuxNamespaces());
        service.Container = service.Container with { Namespaces = changed == new LinuxNamespaces() ? null : changed };
    }

    /// <returns>
    /// Null if the text is empty or the choice is unknown. An unknown choice is reported as a problem.
    /// </returns>
    public static string? Read(YamlValue value, params string[] choices)
    {
        if (value.ReadOptionalString() is not { } text)
            return null;
        if (choices.Contains(text))
            return text;
        value.ReportError(
            "bad_choice",
            $"{value.Path} must be {string.Join(" or ", choices)}, but it is {value.Shown}."
        );
        return null;
    }

    /// <summary>
    /// Reads a namespace mode for which the Docker Engine supports only <c>host</c>. The engine treats any other value,
    /// such as Podman's <c>keep-id</c>, as the default. Gantry does the same, so that these files can be deployed.
    /// </summary>
    public static string? ReadHostOrDefault(YamlValue value)
    {
        var text = value.ReadOptionalString();
        if (text is not (null or "host" or "private"))
            value.Log.Warn(
                value.Position,
                "no_effect",
                $"{value.Path} is {value.Shown}, which has no effect: Docker only supports `host` here, and ignores any other value.",
                "Remove it, or write `host`."
            );
        return text;
    }

    public static void ReadIpcMode(ServiceDeclaration service, YamlValue value)
    {
        Change(service, n => n with { Ipc = ReadShared(service, value, "host", "private", "shareable", "none") });
        if (service.Container.Namespaces?.Ipc is { } mode && mode.StartsWith(ServicePrefix, StringComparison.Ordinal))
            service.Scope.IpcHosts.Add(mode[ServicePrefix.Length..]);
    }

    public static string? ReadPidMode(ServiceDeclaration service, YamlValue value) =>
        value.Node is YamlNode.Scalar { Text: var text } && IsOther(text)
            ? ReadShared(service, value)
            : ReadHostOrDefault(value);

    /// <summary>
    /// Like <see cref="Read"/>, but also accepts <c>service:NAME</c>, which adds a dependency, and
    /// <c>container:NAME</c>. A deploy rejects both.
    /// </summary>
    public static string? ReadShared(ServiceDeclaration service, YamlValue value, params string[] choices)
    {
        if (value.Node is not YamlNode.Scalar { Text: var text } || !IsOther(text))
            return Read(value, choices);
        if (text.StartsWith(ServicePrefix, StringComparison.Ordinal))
            service.SharesWith.Add((text[ServicePrefix.Length..], value.Position));
        return text;
    }

    public static void ReadNetworkMode(ServiceDeclaration service, YamlValue value)
    {
        if (
            value.Node is not YamlNode.Scalar { Text: var text }
            || text is "host" or "none" or "bridge" or ""
            || IsOther(text)
        )
            Change(service, n => n with { Network = ReadShared(service, value, "host", "none", "bridge") });
        else
            value.ReportError(
                "unsupported_value",
                $"{value.Path} is {value.Shown}, but must be host, none or bridge.",
                "To connect the service to other networks, use `networks:`."
            );
        service.NetworkMode = value;
    }

    private static bool IsOther(string text) =>
        ReferencePrefixes.Any(o => text.StartsWith(o, StringComparison.Ordinal));
}
