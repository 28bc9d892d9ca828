namespace Gantry.Cli.Commands.Apps.Projects;

/// <summary>What this machine remembers of its projects.</summary>
/// <param name="Builds">The results of <c>gantry build</c> that no deploy has used yet.</param>
internal sealed record ProjectMemory(IReadOnlyList<RememberedTarget> Targets, IReadOnlyList<RememberedBuild> Builds)
{
    public static readonly ProjectMemory Empty = new([], []);
}
