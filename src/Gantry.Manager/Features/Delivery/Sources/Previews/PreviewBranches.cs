using System.IO.Enumeration;
using Gantry.Model.Sources;

namespace Gantry.Manager.Features.Delivery.Sources.Previews;

/// <summary>The branches that match the pattern of a source.</summary>
/// <param name="Commits">The commit of each, by its short name.</param>
/// <param name="Followed">The ref that the source itself follows, which gets no preview; null if it is unknown.</param>
internal sealed record PreviewBranches(IReadOnlyDictionary<string, string> Commits, string? Followed)
{
    /// <summary>Each is stored with its source.</summary>
    private const int MaxCount = 1_000;

    private const int MaxNameLength = 200;

    /// <exception cref="GitException">The server cannot be read, or has too many such branches.</exception>
    public static async Task<PreviewBranches> ListAsync(GitClient git, GitSource source, CancellationToken ct)
    {
        var (commits, defaultBranch) = await git.ListBranchesAsync(ct);
        var pattern = source.Settings.Previews!.Branches;
        var matching = commits
            .Where(branch =>
                branch.Key.Length <= MaxNameLength
                && FileSystemName.MatchesSimpleExpression(pattern, branch.Key, ignoreCase: false)
            )
            .ToDictionary();
        if (matching.Count > MaxCount)
            throw new GitException(
                $"More than {MaxCount} branches match '{pattern}'. Delete old ones, or choose another pattern with: gantry source update {source.Stack} --previews PATTERN"
            );
        return new(matching, source.PinnedRef ?? defaultBranch);
    }

    public bool MayHavePreview(string branch) =>
        Commits.ContainsKey(branch) && Followed != branch && Followed != GitClient.BranchPrefix + branch;
}
