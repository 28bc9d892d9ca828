using Gantry.Model.Api;

namespace Gantry.Manager.Features.Data.Backups.Restores;

/// <summary>What a user must know before a restore or a failover.</summary>
/// <param name="Advice">A sentence with a command, which only the command line shows.</param>
internal sealed record RestoreWarning(string Fact, string? Advice = null)
{
    public static RestorePlan AddAll(RestorePlan plan, IReadOnlyCollection<RestoreWarning> warnings) =>
        plan with
        {
            Warnings =
            [
                .. plan.Warnings.Union(warnings.Select(warning => $"{warning.Fact} {warning.Advice}".TrimEnd())),
            ],
            Effects = [.. plan.Effects.Union(warnings.Select(warning => warning.Fact))],
        };
}
