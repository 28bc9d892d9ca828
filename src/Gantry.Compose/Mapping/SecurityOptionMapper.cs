using System.Text.Json;
using System.Text.Json.Nodes;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>security_opt</c>.</summary>
internal static class SecurityOptionMapper
{
    /// <summary>
    /// Converts the options to the engine's form, with the content of a seccomp profile inline. source: docker/compose
    /// pkg/compose/create.go, parseSecurityOpts
    /// </summary>
    public static List<string> Read(YamlValue value, Bundle bundle)
    {
        var options = new List<string>();
        foreach (var item in value.ReadItems())
        {
            if (item.ReadOptionalString() is not { } text)
                continue;
            var (name, message) = Split(text);
            if (message is null && name is not "no-new-privileges")
                item.ReportError(
                    "bad_choice",
                    $"{item.Path} {item.Shown} is not a valid security option.",
                    "Use NAME=VALUE, for example apparmor=unconfined."
                );
            else if (GetProfilePath(text) is { } path)
                options.AddRange(ReadProfile(item, path, bundle));
            else
                options.Add(name is "seccomp" ? $"seccomp={message}" : text);
        }

        return options;
    }

    /// <summary>
    /// Returns the file that an option refers to. As in compose, it is always relative to the project folder.
    /// </summary>
    /// <returns>Null if the option refers to no file.</returns>
    public static string? GetProfilePath(string option) =>
        Split(option) is ("seccomp", { Length: > 0 } message)
        && message is not ("unconfined" or "builtin")
        && !message.TrimStart().StartsWith('{')
            ? message
            : null;

    private static (string Name, string? Said) Split(string option)
    {
        var end = option.IndexOf('=') is > 0 and var sign ? sign : option.IndexOf(':');
        return end < 0 ? (option, null) : (option[..end], option[(end + 1)..]);
    }

    private static IEnumerable<string> ReadProfile(YamlValue item, string path, Bundle bundle)
    {
        if (bundle.Find(path) is not { } file)
        {
            item.ReportMissingFile(
                path,
                $"Seccomp profile {ComposeProblemCollector.Quote(path)} not found.",
                "Create it, or use `seccomp=unconfined` to run without one."
            );
            return [];
        }

        try
        {
            if (JsonNode.Parse(file.Content) is JsonObject profile)
                return [$"seccomp={profile.ToJsonString()}"];
            item.ReportError(
                "bad_profile",
                $"The seccomp profile {ComposeProblemCollector.Quote(path)} is not a JSON object.",
                "A seccomp profile must contain `defaultAction` and `syscalls`."
            );
        }
        catch (JsonException ex)
        {
            item.Log.AddError(
                new(file.Path, (int)(ex.LineNumber ?? 0) + 1, (int)(ex.BytePositionInLine ?? 0) + 1),
                "bad_profile",
                "A seccomp profile must be valid JSON."
            );
        }

        return [];
    }
}
