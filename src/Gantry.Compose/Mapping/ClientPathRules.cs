using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Mapping;

/// <summary>Recognizes absolute paths that mean the user's machine, where no node would find them.</summary>
internal static class ClientPathRules
{
    public const string WorkingDirectoryVariable = "PWD";

    /// <summary>Returns <c>./conf</c> for the value of <c>${PWD}/conf</c>, and any other source as it is.</summary>
    public static string MakeRelative(string source, string target, Bundle bundle) =>
        // With the same path on both sides, the container passes it on to the node's engine.
        source != target
        && bundle.ProjectDirectory is ['/', ..] project
        && IsIn(bundle.Variables.GetValueOrDefault(WorkingDirectoryVariable), source)
            ? $"./{Path.GetRelativePath(project, source)}"
            : source;

    /// <summary>Warns if a path that each node looks up on its own disk lies in the project folder.</summary>
    public static void WarnIfInProject(YamlValue value, string path, Bundle bundle, string hint)
    {
        if (IsIn(bundle.ProjectDirectory, path))
            value.Log.Warn(
                value.Position,
                "relative_bind",
                $"{value.Path}: {ComposeProblemCollector.Quote(path)} is in the project folder, but is not copied to the nodes. It may be missing or empty there.",
                hint
            );
    }

    private static bool IsIn(string? folder, string path) =>
        folder is ['/', _, ..] && !path.Contains('\0') && UnixPath.Contains(folder, path);
}
