using Gantry.Model.Sources;

namespace Gantry.Manager.Features.Delivery.Sources;

/// <summary>A commit whose files are on this manager.</summary>
/// <param name="Root">The folder with the files.</param>
/// <param name="Client">Owns that folder.</param>
internal sealed record CommitCheckout(GitCommit Commit, string Root, GitClient Client)
{
    /// <summary>Stands for <see cref="Root"/>, which differs each time.</summary>
    public const string ShownRoot = "/repository";

    /// <summary>Whether its images are built even if the registry has them.</summary>
    public bool IsRebuild { get; init; }

    /// <summary>What the same stack has read from it before; null if nothing.</summary>
    public CommitFiles? LastRead { get; init; }

    public string HideRoot(string text) => text.Replace(Root, ShownRoot, StringComparison.Ordinal);
}
