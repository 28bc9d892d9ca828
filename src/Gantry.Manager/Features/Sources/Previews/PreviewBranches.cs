using System.IO.Enumeration;
using Gantry.Model.Sources;

namespace Gantry.Manager.Features.Sources.Previews;

/// <summary>Finds the branches that may have a preview.</summary>
internal static class PreviewBranches
{
    /// <summary>Each is stored with its source.</summary>
    private const int MaxCount = 1_000;

    private const int MaxNameLength = 200;

    /// <returns>The commit of each branch that matches, except for the one that the source follows.</returns>
    /// <exception cref="GitException">The server cannot be read, or has too many such branches.</exception>
    public static async Task<SortedDictionary<string, string>> ListAsync(
        GitClient git,
        GitSource source,
        CancellationToken ct
    )
    {
        var (commits, defaultBranch) = await git.ListBranchesAsync(ct);
        var (pattern, followed) = (
            source.Settings.Previews!.Branches,
            source.PinnedRef ?? source.Settings.Ref ?? defaultBranch
        );
        var matching = commits
            .Where(branch =>
                branch.Key.Length <= MaxNameLength
                && branch.Key != followed
                && GitClient.BranchPrefix + branch.Key != followed
            )
            .Where(branch => FileSystemName.MatchesSimpleExpression(pattern, branch.Key, ignoreCase: false))
            .ToDictionary();
        return new(
            matching.Count <= MaxCount
                ? matching
                : throw new GitException(
                    $"More than {MaxCount} branches match '{pattern}'. Delete old ones, or choose another pattern with: gantry source update {source.Stack} --previews PATTERN"
                ),
            StringComparer.Ordinal
        );
    }
}
