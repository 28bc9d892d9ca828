using Gantry.Model.Api;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>The result of reading the compose files of a deploy. A closed set: the constructor is private.</summary>
internal abstract record ComposeReadOutcome
{
    private ComposeReadOutcome() { }

    /// <param name="Notices">Reported like warnings, but never a reason to refuse.</param>
    /// <param name="Variables">The variables of the bundle and of its env file.</param>
    /// <param name="NamedFiles">The paths of files that the compose files name, other than for secrets.</param>
    /// <param name="BlankVariables">Those that are used without a default, and are empty or not set.</param>
    public sealed record ParsedCompose(
        StackSpec Stack,
        IReadOnlyList<WarningGroup> Warnings,
        IReadOnlyList<WarningGroup> Notices,
        IReadOnlyDictionary<string, string> Variables,
        IReadOnlyCollection<string> NamedFiles,
        IReadOnlyCollection<string> BlankVariables
    ) : ComposeReadOutcome;

    /// <param name="Problems">The formatted problems, with file, line and column.</param>
    /// <param name="MissingFiles">See <see cref="ApiProblem.MissingFiles"/>.</param>
    public sealed record Invalid(IReadOnlyList<string> Problems, IReadOnlyList<string> MissingFiles)
        : ComposeReadOutcome;
}
