using Gantry.Compose.Mapping;

namespace Gantry.Compose.Projects;

/// <summary>What a project may read apart from its files.</summary>
/// <param name="Variable">Returns null if the variable is not set.</param>
/// <param name="In">The compose file that is named <c>-</c>.</param>
public sealed record ProjectEnvironment(Func<string, string?> Variable, string WorkingDirectory, Stream In)
{
    /// <summary>No file outside this folder is read, even one that the user or a link names. Null: no such limit.</summary>
    public string? Root { get; private init; }

    /// <summary>
    /// Returns null if the variable is not set. <c>PWD</c> always is: sudo and cron drop it, and a shell's may lead through a link.
    /// </summary>
    internal string? FindVariable(string name) =>
        name != ClientPathRules.WorkingDirectoryVariable ? Variable(name)
        : Root is null && !OperatingSystem.IsWindows() ? WorkingDirectory
        : ".";

    /// <summary>Creates the environment of an untrusted project, which has nothing but the files in its folder.</summary>
    public static ProjectEnvironment CreateConfined(string root) => new(_ => null, root, Stream.Null) { Root = root };

    /// <exception cref="ProjectException">The path leads out of <see cref="Root"/>.</exception>
    internal string GetFullPath(string path)
    {
        var full = Path.GetFullPath(path, WorkingDirectory);
        return Root is null || new ProjectBoundary(Root, home: null) { Root = Root }.Contains(full)
            ? full
            : throw new ProjectException(ProjectFailure.Invalid, $"{path} leads out of the repository.");
    }
}
