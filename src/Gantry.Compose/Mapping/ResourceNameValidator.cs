using System.Text.RegularExpressions;

namespace Gantry.Compose.Mapping;

/// <summary>Checks the names of stacks, services, networks and volumes.</summary>
public static partial class ResourceNameValidator
{
    private const int MaxNameLength = 63;

    public static bool IsStackName(string name) => name.Length <= MaxNameLength && StackNameRegex().IsMatch(name);

    public static bool IsServiceName(string name) => name.Length <= MaxNameLength && ServiceNameRegex().IsMatch(name);

    /// <returns>A valid name to suggest for the service.</returns>
    public static string SuggestValidName(string name)
    {
        var fitting = string.Concat(
                name.Trim().Select(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.' ? c : '-')
            )
            .Trim('-', '.');
        return fitting.Length is 0 ? "web"
            : fitting.Length > MaxNameLength ? fitting[..MaxNameLength]
            : fitting;
    }

    /// <summary>Whether the engine accepts the text as the name of a network or volume.</summary>
    public static bool IsEngineName(string name) => name.Length <= 255 && EngineNameRegex().IsMatch(name);

    public static bool IsPlatform(string text) => PlatformRegex().IsMatch(text);

    /// <summary>Converts a folder's name to a stack's name. source: compose-go NormalizeProjectName</summary>
    public static string FromFolder(string folder)
    {
        var name = string.Concat(
                folder
                    .ToLowerInvariant()
                    .Where(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '_' or '-')
            )
            .TrimStart('_', '-');
        return name.Length > MaxNameLength ? name[..MaxNameLength] : name;
    }

    [GeneratedRegex(@"\A[a-z0-9][a-z0-9_-]*\z")]
    private static partial Regex StackNameRegex();

    [GeneratedRegex(@"\A[a-zA-Z0-9._-]+\z")]
    private static partial Regex ServiceNameRegex();

    [GeneratedRegex(@"\A[a-zA-Z0-9][a-zA-Z0-9_.-]*\z")]
    private static partial Regex EngineNameRegex();

    [GeneratedRegex(@"\A[a-z0-9]+/[a-z0-9_]+(?:/[a-z0-9]+)?\z")]
    private static partial Regex PlatformRegex();
}
